// Watches whether the console's own node responds and is ready. This needs neither credentials nor a quorum.
import { Store } from "../lib/store";
import { exchange } from "./http";

export const UNREACHABLE = "this node is unreachable";
/** Together, these reveal a frozen node within five seconds. */
const INTERVAL_MS = 1000;
const DEADLINE_MS = 3500;

/** `UNREACHABLE`, the reason that the node is not ready, or null if it is ready. */
export const outage = new Store<string | null>(null);

export const lacksQuorum = (reason: string | null): boolean => /majority|quorum/.test(reason ?? "");

async function probe(): Promise<string | null> {
  const reply = await exchange({ path: "/health/ready", deadlineMs: DEADLINE_MS }).catch(() => null);
  if (reply?.text.startsWith("not ready:")) return reply.text.slice("not ready:".length).trim();
  // A proxy answers with a server error for a node that it cannot reach.
  return reply && reply.status < 500 ? null : UNREACHABLE;
}

export async function watchNode(): Promise<void> {
  if (!document.hidden) outage.set(await probe());
  setTimeout(watchNode, INTERVAL_MS);
}
