import { outage, UNREACHABLE } from "../../api/node";
import type { ClusterStatus, Finding } from "../../api/types";
import { count, plural, sentence } from "../../lib/format";
import type { Polled } from "../../lib/poll";
import { useStore } from "../../lib/store";
import { Icon } from "../../ui/Icon";
import { Stale } from "../../ui/Panel";
import { Notice } from "../../ui/parts";
import { Prose } from "../../ui/Text";
import { hasWorkingLeader, mergeFindings, verdictOf } from "./status";

/** After an outage, there can be a finding for every replica. */
const RELATED_FINDINGS_MAX = 10;

function summary(status: ClusterStatus): string {
  const { nodes, groups } = status;
  if (nodes.length === 0) return "This node has not joined its cluster yet.";
  if (nodes.length === 1 && groups.every((group) => group.leader))
    return "The only node is up, and every shard has a leader.";
  const alive = nodes.filter((node) => node.state === "alive").length;
  if (status.findings.some(({ code }) => code === "no-quorum"))
    return `It reaches only ${count(alive)} of ${plural(nodes.length, "node")}, so it cannot tell whether the others are serving.`;
  const leaderless = groups.filter(
    (group) => group.condition !== "starting" && !hasWorkingLeader(status, group),
  ).length;
  const leaders = leaderless
    ? `${plural(leaderless, "Raft group has", "Raft groups have")} no working leader`
    : "every shard has a leader";
  return `${count(alive)} of ${plural(nodes.length, "node")} ${alive === 1 ? "is" : "are"} up, and ${leaders}.`;
}

/** Shows related findings as one entry, in which each next step appears once. */
function Findings({ findings }: { findings: Finding[] }) {
  const tone =
    (["critical", "warning"] as const).find((level) => findings.some(({ severity }) => severity === level)) ??
    "info";
  const steps = new Set(findings.map((finding) => finding.next_step));
  return (
    <li class={`problem ${tone}`}>
      <Icon name={tone} />
      <div>
        {findings.slice(0, RELATED_FINDINGS_MAX).map(({ what, why }) => (
          <p key={what}>
            <strong>
              <Prose value={sentence(what)} />
            </strong>{" "}
            <Prose value={sentence(why)} />
          </p>
        ))}
        {findings.length > RELATED_FINDINGS_MAX && (
          <p>And {plural(findings.length - RELATED_FINDINGS_MAX, "more finding")} like these.</p>
        )}
        {[...steps].map((step) => (
          <p key={step} class="muted">
            <b>Next step:</b> <Prose value={sentence(step)} />
          </p>
        ))}
      </div>
    </li>
  );
}

/** The verdict of `squorum status` and its findings. Mere notices appear only with `hasNotices`. */
export function Health({ status, hasNotices }: { status: Polled<ClusterStatus>; hasNotices?: boolean }) {
  const { data, error } = status;
  const reason = useStore(outage);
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
  const isOld = Boolean(error) || reason === UNREACHABLE;
  const [verdict, tone] = verdictOf(data, reason, isOld);
  return (
    <section class="panel" aria-label="Health">
      <div class={`verdict ${tone}`}>
        <Icon name={tone} />
        <h2>{verdict || "Checking…"}</h2>
        <p class="muted">{data && (isOld ? `Last known state: ${summary(data)}` : summary(data))}</p>
        <Stale source={status} />
      </div>
      {findings.length > 0 && (
        <ul>
          {mergeFindings(findings).map((group) => (
            <Findings key={`${group[0]?.code} ${group[0]?.what}`} findings={group} />
          ))}
        </ul>
      )}
    </section>
  );
}
