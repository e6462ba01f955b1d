import { useEffect } from "preact/hooks";
import { exchange, isOutageSuspected, plainError } from "../api/http";
import { session } from "../api/session";
import { sentence } from "../lib/format";
import { usePoll } from "../lib/poll";
import { useStore } from "../lib/store";
import { Notice } from "../ui/parts";
import { Prose } from "../ui/Text";

/** Returns the reason that the node is not ready, or null. This needs neither credentials nor a quorum. */
async function unreadyReason(signal: AbortSignal): Promise<string | null> {
  const reply = await exchange({ path: "/health/ready", signal });
  if (reply.status === 200) return null;
  if (!reply.text.startsWith("not ready:")) throw plainError(reply);
  return reply.text.slice("not ready:".length).trim();
}

function Reason() {
  const ready = usePoll(unreadyReason);
  useEffect(() => {
    if (ready.data === null && !ready.error) isOutageSuspected.set(false);
  }, [ready]);
  if (ready.error) {
    return (
      <Notice tone="critical">
        <strong>The node cannot be reached.</strong> Any data on this page is stale. The console keeps trying
        to reconnect, or you can open it on another node.
      </Notice>
    );
  }
  if (!ready.data) return null;
  const hasNoQuorum = /majority|quorum/.test(ready.data);
  // A node describes the session as soon as it has started, even without a quorum.
  const isStarting = !hasNoQuorum && (!session.value || /\bstarting\b/.test(ready.data));
  const title = hasNoQuorum
    ? "There is no quorum."
    : isStarting
      ? "The node is starting."
      : "The node is not ready.";
  return (
    <Notice tone={isStarting ? "info" : "critical"}>
      <strong>{title}</strong> <Prose value={sentence(ready.data)} />{" "}
      {hasNoQuorum && "Start the stopped nodes, or restore the network between them. "}The console resumes
      automatically.
    </Notice>
  );
}

export function OutageBanner({ isUnavailable }: { isUnavailable?: boolean }) {
  return useStore(isOutageSuspected) || isUnavailable ? <Reason /> : null;
}
