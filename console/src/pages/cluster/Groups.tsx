import type { ClusterStatus, GroupStatus, ReplicaStatus } from "../../api/types";
import { count, NONE } from "../../lib/format";
import { Badge, type Tone } from "../../ui/parts";
import type { Column } from "../../ui/Table";
import { Text } from "../../ui/Text";
import { PagedTable } from "./PagedTable";
import { compareNames, hasWorkingLeader, isUnreachable, sortedGroups } from "./status";

const CONDITION_TONES: Record<string, Tone> = {
  healthy: "good",
  "under-replicated": "warning",
  unavailable: "critical",
};

export function Groups({ status }: { status: ClusterStatus }) {
  const nameOf = (id: string) => status.nodes.find((node) => node.id === id)?.name ?? id;
  const problemOf = ({ node, lag_entries: lag }: ReplicaStatus) => {
    if (isUnreachable(status, node)) return "unreachable";
    return lag == null ? "unknown" : `${count(lag)} behind`;
  };
  const names = (ids: string[]) => ids.map(nameOf).sort(compareNames).join(", ");
  const lags = ({ name, replicas }: GroupStatus) => {
    // With a replication factor, all other members are permanent learners of the metadata group.
    const relevant = status.placement && name === "meta" ? replicas.filter((it) => it.is_voter) : replicas;
    const behind = relevant.filter(
      (replica) => replica.lag_entries !== 0 || !replica.is_voter || isUnreachable(status, replica.node),
    );
    if (behind.length === 0) return <span class="muted">Up to date</span>;
    const describe = (replica: ReplicaStatus) =>
      `${nameOf(replica.node)}${replica.is_voter ? "" : " (learner)"}: ${problemOf(replica)}`;
    return <Text value={behind.map(describe).join(", ")} />;
  };
  const leaderOf = (group: GroupStatus) => {
    const { leader } = group;
    if (!leader && group.condition === "starting") return <>{NONE}</>;
    if (!leader) return <Badge tone="critical">no leader</Badge>;
    const name = <Text value={nameOf(leader)} />;
    if (hasWorkingLeader(status, group)) return name;
    return (
      <Badge tone="critical">
        {name}&nbsp;{isUnreachable(status, leader) ? "is unreachable" : "has no quorum"}
      </Badge>
    );
  };
  const placed: Column<GroupStatus>[] = [
    {
      title: "Voters",
      class: "wide",
      cell: (group) => (
        <Text value={names(group.replicas.filter((it) => it.is_voter).map((it) => it.node))} />
      ),
    },
    {
      title: "State",
      cell: ({ condition, moving_to: target }) => (
        <>
          <Badge tone={CONDITION_TONES[condition ?? ""]}>{condition}</Badge>
          {target && (
            <small class="below">
              moving to <Text value={names(target)} />
            </small>
          )}
        </>
      ),
    },
  ];
  const columns: Column<GroupStatus>[] = [
    { title: "Group", class: "nowrap", cell: (group) => <b>{group.name}</b> },
    { title: "Leader", cell: leaderOf },
    ...(status.placement ? placed : []),
    { title: "Term", class: "number wide", cell: (group) => count(group.term) },
    { title: "Replicas", class: status.placement ? "wide" : "half", cell: lags },
  ];
  return (
    <PagedTable
      label="Raft groups"
      columns={columns}
      rows={sortedGroups(status)}
      rowKey={(group) => group.name}
    />
  );
}
