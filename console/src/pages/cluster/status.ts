// Interprets the status of the cluster for display.
import { lacksQuorum, UNREACHABLE } from "../../api/node";
import type { ClusterStatus, Finding, GroupStatus, NodeStatus, ReplicaStatus } from "../../api/types";
import { capitalize, count, duration, plural } from "../../lib/format";
import type { Tone } from "../../ui/parts";

export const compareNames = (a: string, b: string) => a.localeCompare(b, "en", { numeric: true });

export function nodeNames({ nodes }: ClusterStatus, ids: string[]): string {
  const nameOf = (id: string) => nodes.find((node) => node.id === id)?.name ?? id;
  return ids.map(nameOf).sort(compareNames).join(", ");
}

const HEALTH_TONES = { healthy: "good", degraded: "warning", unavailable: "critical" } as const;

/**
 * Says how the cluster is, or else why the console's node cannot tell. `outage` is the reason that the node
 * is not ready, and `isOld` says that the status could not be loaded again.
 */
export function verdictOf(
  status: ClusterStatus | undefined,
  outage: string | null,
  isOld = false,
): [text: string, tone: Tone] {
  if (outage === UNREACHABLE) return ["This node is unreachable", "critical"];
  if (lacksQuorum(outage) || (!isOld && status?.findings.some(({ code }) => code === "no-quorum")))
    return ["This node has no quorum", "critical"];
  if (outage && (isOld || !status || status.health === "healthy"))
    return ["This node is not ready", "warning"];
  if (isOld) return ["Cluster health unknown", "info"];
  return status ? [`Cluster ${status.health}`, HEALTH_TONES[status.health]] : ["", "info"];
}

export function isUnreachable({ nodes }: ClusterStatus, id: string): boolean {
  return nodes.some((node) => node.id === id && node.state !== "alive");
}

/** A group can keep naming its last leader after it has lost that node or the majority of its voters. */
export function hasWorkingLeader(status: ClusterStatus, { leader, replicas }: GroupStatus): boolean {
  const voters = replicas.filter((replica) => replica.is_voter);
  const lost = voters.filter((replica) => isUnreachable(status, replica.node)).length;
  return leader != null && !isUnreachable(status, leader) && (lost === 0 || lost * 2 < voters.length);
}

/** Groups the findings that are of the same kind or have the same next step. */
export function mergeFindings(findings: Finding[]): Finding[][] {
  const groups: Finding[][] = [];
  for (const finding of findings) {
    const isRelated = ({ code, next_step }: Finding) =>
      code === finding.code || next_step === finding.next_step;
    const group = groups.find((members) => members.some(isRelated));
    if (group) group.push(finding);
    else groups.push([finding]);
  }
  return groups;
}

export function nodeState({ state, membership, standing }: NodeStatus): [label: string, tone: Tone] {
  if (state !== "alive") return ["Unreachable", "critical"];
  if (membership !== "active") return [capitalize(membership), "warning"];
  if (!standing || standing === "eligible") return ["Up", "good"];
  return [capitalize(standing.replace("-", " ")), standing === "recovering" ? "info" : "warning"];
}

/** Returns the details that appear below the state of a node. */
export function nodeNotes(status: ClusterStatus, node: NodeStatus): string[] {
  const { last_seen_ms: seen, cost_ms: cost, cut_members: cut, scrub } = node;
  const { repaired_messages: repaired = 0, damaged_messages: damaged = 0, percent } = scrub ?? {};
  return [
    node.state !== "alive" && seen != null && `last seen ${duration(seen / 1000)} ago`,
    node.standing === "slow" && cost != null && `needs ${count(cost)} ms for a write`,
    cut.length > 0 && `cannot reach ${nodeNames(status, cut)}`,
    node.has_stop_permit && "holds a stop permit",
    Boolean(scrub?.store_damage || scrub?.damaged_segments) && "has damaged files",
    damaged > 0 && `has ${plural(damaged, "damaged message")}`,
    repaired > 0 && `has repaired ${plural(repaired, "message")}`,
    percent != null && `scrubbing (${percent}%)`,
  ].filter((note) => note !== false);
}

/** Returns the time since which every running node has completed a scrub, or 0 if there is none. */
export function lastScrubMs(status: ClusterStatus): number {
  const times = status.nodes.flatMap(({ scrub }) => (scrub ? [scrub.completed_at_ms ?? 0] : []));
  return times.length > 0 ? Math.min(...times) : 0;
}

/** Describes the replicas that are not current voters. Under load, even a current replica trails a little. */
export function replicaNotes(status: ClusterStatus, { name, replicas }: GroupStatus): string[] {
  const stateOf = ({ node, is_current: isCurrent, lag_entries: lag }: ReplicaStatus) => {
    if (isUnreachable(status, node)) return "unreachable";
    if (isCurrent) return "current";
    return lag ? `${count(lag)} behind` : "behind";
  };
  // All other members are permanent learners of the metadata group.
  const relevant = name === "meta" ? replicas.filter((it) => it.is_voter) : replicas;
  return relevant
    .filter((it) => !it.is_voter || stateOf(it) !== "current")
    .map((it) => `${nodeNames(status, [it.node])}${it.is_voter ? "" : " (learner)"}: ${stateOf(it)}`);
}

/** Sorts by name, with the nodes that need attention first. */
export function sortedNodes(status: ClusterStatus): NodeStatus[] {
  const rank = (node: NodeStatus) =>
    node.state !== "alive" ? 0 : nodeState(node)[1] !== "good" || nodeNotes(status, node).length ? 1 : 2;
  return status.nodes.toSorted((a, b) => rank(a) - rank(b) || compareNames(a.name ?? a.id, b.name ?? b.id));
}

/** Lists the groups that have a problem or are moving first. */
export function sortedGroups({ groups }: ClusterStatus): GroupStatus[] {
  const rank = ({ condition, leader, replicas, moving_to: target }: GroupStatus) =>
    [
      condition === "unavailable",
      leader == null && condition !== "starting",
      condition === "under-replicated",
      replicas.some((replica) => replica.is_voter && replica.is_current === false),
      target != null,
      true,
    ].indexOf(true);
  return groups.toSorted((a, b) => rank(a) - rank(b));
}

export interface Zone {
  /** Empty for the nodes that have no zone. */
  name: string;
  up: number;
  total: number;
  replicas: number;
  leaders: number;
  leastFreeBytes: number | null;
}

export function zones({ nodes }: ClusterStatus): Zone[] {
  const names = [...new Set(nodes.map((node) => node.zone ?? ""))].sort(compareNames);
  return names.map((name) => {
    const members = nodes.filter((node) => (node.zone ?? "") === name);
    const up = members.filter((node) => node.state === "alive");
    const free = up.flatMap((node) => node.disk_free_bytes ?? []);
    return {
      name,
      up: up.length,
      total: members.length,
      replicas: members.reduce((sum, node) => sum + node.replica_count, 0),
      leaders: members.reduce((sum, node) => sum + node.leader_count, 0),
      leastFreeBytes: free.length ? Math.min(...free) : null,
    };
  });
}
