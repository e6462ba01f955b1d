// Interprets the status of the cluster for display.
import type { ClusterStatus, Finding, GroupStatus, NodeStatus } from "../../api/types";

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

export const compareNames = (a: string, b: string) => a.localeCompare(b, "en", { numeric: true });

/** Sorts by name. With a replication factor, the nodes that are down, joining or leaving come first. */
export function sortedNodes({ nodes, placement }: ClusterStatus): NodeStatus[] {
  const rank = (node: NodeStatus) => (node.state !== "alive" ? 0 : node.membership !== "active" ? 1 : 2);
  return nodes.toSorted(
    (a, b) => (placement ? rank(a) - rank(b) : 0) || compareNames(a.name ?? a.id, b.name ?? b.id),
  );
}

/** With a replication factor, the groups that have a problem or are moving come first. */
export function sortedGroups({ groups, placement }: ClusterStatus): GroupStatus[] {
  const rank = ({ condition, leader, moving_to: target }: GroupStatus) =>
    [
      condition === "unavailable",
      leader == null && condition !== "starting",
      condition === "under-replicated",
      target != null,
      true,
    ].indexOf(true);
  return placement ? groups.toSorted((a, b) => rank(a) - rank(b)) : groups;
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
