import { now } from "../../api/clock";
import type { ClusterStatus } from "../../api/types";
import { capitalize, dateTime, NONE } from "../../lib/format";
import type { Polled } from "../../lib/poll";
import { Loaded, Panel } from "../../ui/Panel";
import { Badge, Empty, type Fact, Facts, PageHeader } from "../../ui/parts";
import { Moment } from "../../ui/Text";
import { Groups } from "./Groups";
import { Health } from "./Health";
import { Nodes } from "./Nodes";
import { Placement } from "./Placement";
import { lastScrubMs } from "./status";

const RENEW_SOON_MS = 30 * 86_400_000;

function Certificates({ status }: { status: ClusterStatus }) {
  const { certificates } = status;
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

function past(ms: number | null | undefined, never: string) {
  if (!ms) return never;
  return (
    <>
      {dateTime(ms)} (<Moment ms={ms} />)
    </>
  );
}

function Details({ status }: { status: ClusterStatus }) {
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
        ["Maximum round trip", status.max_round_trip_ms ? `${status.max_round_trip_ms} ms` : NONE],
        ["Last backup", past(status.last_backup_at_ms, "No backup has been recorded.")],
        ["Last scrub", past(lastScrubMs(status), "No scrub has finished on every node.")],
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
      <Placement source={status} />
      <Panel title="Nodes" source={status}>
        <Loaded source={status}>{(data) => <Nodes status={data} />}</Loaded>
      </Panel>
      {status.data && (
        <div class="stack">
          <Panel title="Raft groups" source={status}>
            <Groups status={status.data} />
          </Panel>
          <div class="split">
            <Panel title="Details" source={status}>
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
