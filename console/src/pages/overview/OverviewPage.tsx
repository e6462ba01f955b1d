import { admin } from "../../api/admin";
import type { ClusterStatus, QueueList } from "../../api/types";
import { HistoryCharts } from "../../charts/HistoryCharts";
import { count, NONE, perSecond } from "../../lib/format";
import { isStale, type Polled, SLOW_MS, usePoll } from "../../lib/poll";
import { useSteadyOrder } from "../../lib/steadyOrder";
import { Loaded, Panel, Stale } from "../../ui/Panel";
import { PageHeader, Stats } from "../../ui/parts";
import { Health } from "../cluster/Health";
import { NoQueues } from "../queues/CreateQueueDialog";
import { QueueTable, queueKey } from "../queues/QueueTable";
import { UncountedShards } from "../queues/UncountedShards";
import { Problems } from "./Problems";

function Totals({ list }: { list?: QueueList }) {
  const totals = list?.totals;
  const amount = (value?: number) => (value === undefined ? NONE : count(value));
  return (
    <Stats
      items={[
        ["Queues", amount(list?.queue_count)],
        ["Visible", amount(totals?.visible)],
        ["In flight", amount(totals?.in_flight)],
        ["Sent", perSecond(totals?.sent_last_minute), "/s"],
        ["Received", perSecond(totals?.received_last_minute), "/s"],
        ["Deleted", perSecond(totals?.deleted_last_minute), "/s"],
      ]}
    />
  );
}

export function OverviewPage({ status }: { status: Polled<ClusterStatus> }) {
  const queues = usePoll((signal) => admin.queues({ order: "traffic", limit: 5, trends: true }, signal));
  const history = usePoll(admin.history, SLOW_MS);
  const [rows, holdOrder] = useSteadyOrder(queues.data?.queues ?? [], "", queueKey);
  const isEmpty = queues.data?.queue_count === 0 && !isStale(queues);
  // Trouble with the nodes comes first, because it can cause any of the other problems.
  const isClusterFirst =
    status.data &&
    (status.data.health !== "healthy" || status.data.findings.some(({ severity }) => severity !== "info"));
  const badges = (
    <>
      <UncountedShards shards={queues.data?.uncounted_shards} />
      <Stale source={queues} />
    </>
  );
  return (
    <>
      <PageHeader title="Overview" badges={badges} />
      {isClusterFirst && <Health status={status} />}
      <Problems isRestricted={status.error?.isDenied ?? false} />
      <Totals list={queues.data} />
      {!isEmpty && !history.error?.isDenied && <HistoryCharts source={history} />}
      {!isClusterFirst && <Health status={status} />}
      <Panel title="Busiest queues" source={queues} actions={<a href="#/queues">View all queues</a>}>
        <Loaded source={queues}>
          {() =>
            isEmpty ? (
              <NoQueues />
            ) : (
              <div {...holdOrder}>
                <QueueTable label="Busiest queues" rows={rows} isStale={isStale(queues)} />
              </div>
            )
          }
        </Loaded>
      </Panel>
    </>
  );
}
