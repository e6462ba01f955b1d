import type { ClusterHealth, ClusterStatus } from "../../api/types";
import { capitalize, count, plural, sentence } from "../../lib/format";
import type { Polled } from "../../lib/poll";
import { Icon } from "../../ui/Icon";
import { Stale } from "../../ui/Panel";
import { Notice, type Tone } from "../../ui/parts";
import { Prose } from "../../ui/Text";

export const HEALTH_TONES: Record<ClusterHealth, Tone> = {
  healthy: "good",
  degraded: "warning",
  unavailable: "critical",
};

function summary({ nodes, groups }: ClusterStatus): string {
  if (nodes.length === 0) return "This node has not joined its cluster yet.";
  if (nodes.length === 1 && groups.every((group) => group.leader))
    return "The only node is up, and every shard has a leader.";
  const alive = nodes.filter((node) => node.state === "alive").length;
  const leaderless = groups.filter((group) => !group.leader).length;
  const leaders = leaderless
    ? `${plural(leaderless, "Raft group has", "Raft groups have")} no leader`
    : "every shard has a leader";
  return `${count(alive)} of ${plural(nodes.length, "node")} ${alive === 1 ? "is" : "are"} up, and ${leaders}.`;
}

/** The verdict of `squorum status` and its findings. Mere notices appear only with `hasNotices`. */
export function Health({ status, hasNotices }: { status: Polled<ClusterStatus>; hasNotices?: boolean }) {
  const { data, error } = status;
  if (!data && error) {
    return (
      <Notice tone="info">
        <strong>
          {error.isDenied
            ? "You do not have permission to see the cluster's health."
            : "The cluster's health is unknown."}
        </strong>{" "}
        <Prose value={sentence(error.message)} />
      </Notice>
    );
  }
  const findings = data?.findings.filter((finding) => hasNotices || finding.severity !== "info") ?? [];
  const tone = data && !error ? HEALTH_TONES[data.health] : "info";
  return (
    <section class="panel" aria-label="Health">
      <div class={`verdict ${tone}`}>
        <Icon name={tone} />
        <h2>
          {data
            ? `${error ? "Last known state: " : ""}${error ? data.health : capitalize(data.health)}`
            : "Checking…"}
        </h2>
        <p class="muted">{data && summary(data)}</p>
        <Stale source={status} />
      </div>
      {findings.length > 0 && (
        <ul>
          {findings.map((finding) => (
            <li key={finding.code + finding.what} class={`problem ${finding.severity}`}>
              <Icon name={finding.severity as Tone} />
              <div>
                <h3>
                  <Prose value={sentence(finding.what)} />
                </h3>
                <p>
                  <Prose value={sentence(finding.why)} />
                </p>
                <p class="muted">
                  <b>Next step:</b> <Prose value={sentence(finding.next_step)} />
                </p>
              </div>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}
