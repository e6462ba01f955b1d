import { now } from "../../api/clock";
import type { ClusterStatus, GroupStatus, ReplicaStatus } from "../../api/types";
import { capitalize, count, dateTime, NONE } from "../../lib/format";
import type { Polled } from "../../lib/poll";
import { Loaded, Panel } from "../../ui/Panel";
import { Badge, Empty, type Fact, Facts, PageHeader } from "../../ui/parts";
import { type Column, Table } from "../../ui/Table";
import { Moment, Text } from "../../ui/Text";
import { Health } from "./Health";
import { Nodes } from "./Nodes";
import { hasWorkingLeader, isUnreachable } from "./status";

const RENEW_SOON_MS = 30 * 86_400_000;

function Groups({ status }: { status: ClusterStatus }) {
  const nameOf = (id: string) => status.nodes.find((node) => node.id === id)?.name ?? id;
  const problemOf = ({ node, lag_entries: lag }: ReplicaStatus) => {
    if (isUnreachable(status, node)) return "unreachable";
    return lag == null ? "unknown" : `${count(lag)} behind`;
  };
  const lags = ({ replicas }: GroupStatus) => {
    const behind = replicas.filter(
      (replica) => replica.lag_entries !== 0 || !replica.is_voter || isUnreachable(status, replica.node),
    );
    if (behind.length === 0) return <span class="muted">Up to date</span>;
    const describe = (replica: ReplicaStatus) =>
      `${nameOf(replica.node)}${replica.is_voter ? "" : " (learner)"}: ${problemOf(replica)}`;
    return <Text value={behind.map(describe).join(", ")} />;
  };
  const leaderOf = (group: GroupStatus) => {
    const { leader } = group;
    if (!leader) return <Badge tone="critical">no leader</Badge>;
    const name = <Text value={nameOf(leader)} />;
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
    { title: "Term", class: "number wide", cell: (group) => count(group.term) },
    { title: "Replicas", class: "half", cell: lags },
  ];
  return <Table label="Raft groups" columns={columns} rows={status.groups} rowKey={(group) => group.name} />;
}

function Certificates({ status }: { status: ClusterStatus }) {
  const certificates = status.certificates ?? [];
  if (certificates.length === 0)
    return (
      <Empty icon="unlock" title="No certificates">
        This node does not use TLS.
      </Empty>
    );
  const fact = ({ purpose, expires_at_ms: ms }: (typeof certificates)[number]): Fact => [
    capitalize(purpose),
    <>
      {dateTime(ms)}{" "}
      <Badge tone={ms < now() ? "critical" : ms < now() + RENEW_SOON_MS ? "warning" : undefined}>
        {ms < now() ? "expired" : "expires"}&nbsp;
        <Moment ms={ms} />
      </Badge>
    </>,
  ];
  return <Facts items={certificates.map(fact)} />;
}

function Details({ status }: { status: ClusterStatus }) {
  const backup = status.last_backup_at_ms;
  return (
    <Facts
      items={[
        [
          "Cluster ID",
          <span key="id" class="mono">
            {status.cluster_id ?? NONE}
          </span>,
        ],
        ["Version", status.version],
        ["Feature level", status.feature_level ?? NONE],
        [
          "Last backup",
          backup ? (
            <>
              {dateTime(backup)} (<Moment ms={backup} />)
            </>
          ) : (
            "No backup has been recorded."
          ),
        ],
        ...status.waiting.map((node): Fact => [`Waiting: ${node.id}`, node.address]),
      ]}
    />
  );
}

export function ClusterPage({ status }: { status: Polled<ClusterStatus> }) {
  return (
    <>
      <PageHeader title="Cluster" />
      {status.data && <Health status={status} hasNotices />}
      <Panel title="Nodes" source={status}>
        <Loaded source={status}>{(data) => <Nodes status={data} />}</Loaded>
      </Panel>
      {status.data && (
        <div class="split">
          <Panel title="Raft groups" source={status}>
            <Groups status={status.data} />
          </Panel>
          <div class="stack">
            <Panel title="Details">
              <Details status={status.data} />
            </Panel>
            <Panel title="Certificates" note="of this node">
              <Certificates status={status.data} />
            </Panel>
          </div>
        </div>
      )}
    </>
  );
}
