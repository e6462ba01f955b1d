// Watches whether the console's own node responds and is ready. This needs neither credentials nor a quorum.
import { Store } from "../lib/store";
import { contact, exchange } from "./http";

export const UNREACHABLE = "this node is unreachable";
const TICK_MS = 250;
/** A node that has not responded for this long is unreachable. It is probed well before that. */
const SILENCE_MAX_MS = 4500;
const SILENCE_PROBED_MS = 2250;
/** The time between probes, if there is a reason for them and if there is none. */
const [URGENT_MS, ROUTINE_MS] = [1000, 10_000];

/** `UNREACHABLE`, the reason that the node is not ready, or null if it is ready. */
export const outage = new Store<string | null>(null);

export const lacksQuorum = (reason: string | null): boolean => /majority|quorum/.test(reason ?? "");

async function probe(): Promise<void> {
  const startMs = performance.now();
  contact.isDoubted = false;
  const reply = await exchange({ path: "/health/ready", priority: "high" }).catch(() => null);
  if (reply?.text.startsWith("not ready:")) outage.set(reply.text.slice("not ready:".length).trim());
  else if (reply && reply.status < 500) outage.set(null);
  // A proxy may answer with 503 for a node that it cannot reach.
  else if (reply || contact.repliedAtMs <= startMs) outage.set(UNREACHABLE);
}

/** The page's own requests usually show that the node is there, so it is rarely probed. */
export function watchNode(): void {
  let [tickedAtMs, watchedSinceMs, probedAtMs, isProbing] = [-Infinity, 0, -Infinity, false];
  const tick = async () => {
    if (document.hidden) return;
    const nowMs = performance.now();
    // Silence proves nothing while the tab is hidden or the computer sleeps.
    if (nowMs - tickedAtMs > SILENCE_PROBED_MS) watchedSinceMs = nowMs;
    tickedAtMs = nowMs;
    const silenceMs = nowMs - Math.max(contact.repliedAtMs, watchedSinceMs);
    if (silenceMs >= SILENCE_MAX_MS) outage.set(UNREACHABLE);
    const isUrgent = outage.value || contact.isDoubted || silenceMs >= SILENCE_PROBED_MS;
    if (isProbing || nowMs - probedAtMs < (isUrgent ? URGENT_MS : ROUTINE_MS)) return;
    [probedAtMs, isProbing] = [nowMs, true];
    await probe();
    isProbing = false;
  };
  setInterval(tick, TICK_MS);
  void tick();
}
