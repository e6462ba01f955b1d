import type { ClusterStatus, GroupStatus } from "../../api/types";
import { count, NONE } from "../../lib/format";
import { Badge, type Tone } from "../../ui/parts";
import type { Column } from "../../ui/Table";
import { Text } from "../../ui/Text";
import { PagedTable } from "./PagedTable";
import { hasWorkingLeader, isUnreachable, nodeNames, replicaNotes, sortedGroups } from "./status";

const CONDITION_TONES: Record<string, Tone> = {
  healthy: "good",
  "under-replicated": "warning",
  unavailable: "critical",
};

export function Groups({ status }: { status: ClusterStatus }) {
  const names = (ids: string[]) => nodeNames(status, ids);
  const lags = (group: GroupStatus) => {
    const notes = replicaNotes(status, group);
    return notes.length ? <Text value={notes.join(", ")} /> : <span class="muted">Up to date</span>;
  };
  const leaderOf = (group: GroupStatus) => {
    const { leader } = group;
    if (group.is_stalled) return <Badge tone="critical">stalled</Badge>;
    if (!leader && group.condition === "starting") return <>{NONE}</>;
    if (!leader) return <Badge tone="critical">no leader</Badge>;
    const name = <Text value={names([leader])} />;
    if (hasWorkingLeader(status, group)) return name;
    return (
      <Badge tone="critical">
        {name}&nbsp;{isUnreachable(status, leader) ? "is unreachable" : "has no quorum"}
      </Badge>
    );
  };
  const columns: Column<GroupStatus>[] = [
    { title: "Group", class: "nowrap", cell: (group) => <b>{group.name}</b> },
    { title: "Leader", cell: leaderOf },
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
    { title: "Term", class: "number wide", cell: (group) => count(group.term) },
    { title: "Replicas", class: "wide", cell: lags },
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
