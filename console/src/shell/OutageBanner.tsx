import { lacksQuorum, outage, UNREACHABLE } from "../api/node";
import { session } from "../api/session";
import { sentence } from "../lib/format";
import { useStore } from "../lib/store";
import { Notice } from "../ui/parts";
import { Prose } from "../ui/Text";

export function OutageBanner() {
  const reason = useStore(outage);
  if (!reason) return null;
  if (reason === UNREACHABLE) {
    return (
      <Notice tone="critical">
        <strong>This node is unreachable.</strong> Any data on this page is stale. The other nodes may still
        be serving, so open the console on one of them, or wait for it to reconnect.
      </Notice>
    );
  }
  if (lacksQuorum(reason)) {
    return (
      <Notice tone="critical">
        <strong>This node has no quorum.</strong> <Prose value={sentence(reason)} /> Any data on this page is
        stale. If the other nodes are running, open the console on one of them, and restore the network.
        Otherwise, start them. The console resumes automatically.
      </Notice>
    );
  }
  // A node describes the session as soon as it has started, even without a quorum.
  const isStarting = !session.value || /\bstarting\b/.test(reason);
  return (
    <Notice tone={isStarting ? "info" : "critical"}>
      <strong>This node is {isStarting ? "starting" : "not ready"}.</strong>{" "}
      <Prose value={sentence(reason)} /> The console resumes automatically.
    </Notice>
  );
}
