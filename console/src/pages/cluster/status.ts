// Interprets the status of the cluster for display.
import type { ClusterStatus, Finding, GroupStatus } from "../../api/types";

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
