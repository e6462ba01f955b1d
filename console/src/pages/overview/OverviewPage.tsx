import { useState } from "preact/hooks";
import { admin } from "../../api/admin";
import type { ClusterStatus, QueueList } from "../../api/types";
import { HistoryCharts } from "../../charts/HistoryCharts";
import { count, NONE, rate } from "../../lib/format";
import { FAST_MS, type Polled, SLOW_MS, usePoll } from "../../lib/poll";
import { arnOf } from "../../lib/resource";
import { Button } from "../../ui/Button";
import { Loaded, Panel, Stale } from "../../ui/Panel";
import { Empty, PageHeader, Stats } from "../../ui/parts";
import { Health } from "../cluster/Health";
import { Problem } from "../problems/Problem";
import { NoQueues } from "../queues/CreateQueueDialog";
import { QueueTable } from "../queues/QueueTable";
import { useSteadyOrder } from "../queues/steadyOrder";
import { UncountedShards } from "../queues/UncountedShards";

const FEW = 6;
const MANY = 100;

function Totals({ list }: { list?: QueueList }) {
  const totals = list?.totals;
  const amount = (value?: number) => (value === undefined ? NONE : count(value));
  const perSecond = (value?: number) => (value === undefined ? NONE : rate(value / 60));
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

/** A user who may see only some queues cannot read `/problems`, but can read those queues' problems. */
async function problemsOfQueues(limit: number, signal: AbortSignal) {
  const list = await admin.queues({ problems: true, limit }, signal);
  const problems = list.queues.flatMap((queue) =>
    (queue.problems ?? []).map((problem) => ({ ...problem, resource: arnOf("sqs", queue) })),
  );
  return { problems, problem_count: Math.max(list.problem_count, problems.length) };
}

function Problems({ isRestricted }: { isRestricted: boolean }) {
  const [limit, setLimit] = useState(FEW);
  const load = isRestricted ? problemsOfQueues : admin.problems;
  const source = usePoll((signal) => load(limit, signal), FAST_MS, `${limit} ${isRestricted}`);
  const total = source.data?.problem_count ?? 0;
  return (
    <Panel title="Problems" note={total > 0 && count(total)} source={source}>
      <Loaded source={source}>
        {({ problems }) =>
          problems.length === 0 ? (
            <Empty icon="good" title="No problems">
              {isRestricted
                ? "The queues that you may see are keeping up."
                : "Every queue, subscription and function is keeping up."}
            </Empty>
          ) : (
            <>
              <ul>
                {problems.map((problem) => (
                  <Problem
                    key={problem.resource + problem.problem}
                    diagnosis={problem}
                    resource={problem.resource}
                  />
                ))}
              </ul>
              {total > problems.length && (
                <div class="panel-footer">
                  <span>
                    Showing the worst {problems.length} of {count(total)}
                  </span>
                  {limit === FEW ? (
                    <Button onClick={() => setLimit(MANY)}>Show more</Button>
                  ) : (
                    <a href="#/queues?problems=true">View all queues with problems</a>
                  )}
                </div>
              )}
            </>
          )
        }
      </Loaded>
    </Panel>
  );
}

export function OverviewPage({ status }: { status: Polled<ClusterStatus> }) {
  const queues = usePoll((signal) => admin.queues({ order: "traffic", limit: 5, trends: true }, signal));
  const history = usePoll(admin.history, SLOW_MS);
  const [rows, holdOrder] = useSteadyOrder(queues.data?.queues ?? [], "");
  const isEmpty = queues.data?.queue_count === 0;
  const badges = (
    <>
      <UncountedShards shards={queues.data?.uncounted_shards} />
      <Stale source={queues} />
    </>
  );
  return (
    <>
      <PageHeader title="Overview" badges={badges} />
      <Health status={status} />
      <Totals list={queues.data} />
      {!isEmpty && !history.error?.isDenied && (
        <div class="secondary">
          <HistoryCharts source={history} />
        </div>
      )}
      <Problems isRestricted={status.error?.isDenied ?? false} />
      <Panel title="Busiest queues" source={queues} actions={<a href="#/queues">View all queues</a>}>
        <Loaded source={queues}>
          {() =>
            isEmpty ? (
              <NoQueues />
            ) : (
              <div {...holdOrder}>
                <QueueTable label="Busiest queues" rows={rows} />
              </div>
            )
          }
        </Loaded>
      </Panel>
    </>
  );
}
