import { admin } from "../../api/admin";
import type { Client, QueueClients, QueueSummary } from "../../api/types";
import { HistoryCharts } from "../../charts/HistoryCharts";
import { count, duration, NONE, percent, perSecond } from "../../lib/format";
import { type Polled, SLOW_MS, usePoll } from "../../lib/poll";
import type { Resource } from "../../lib/resource";
import { Failure, Loaded, Panel } from "../../ui/Panel";
import { Empty, Stats } from "../../ui/parts";
import { type Column, Table } from "../../ui/Table";
import { Text } from "../../ui/Text";
import { FlowPanel } from "../flow/FlowPanel";
import { flowOfQueue } from "../flow/graph";
import { problemsOf } from "../problems/incidents";
import { Problem } from "../problems/Problem";
import { stepsOf } from "../problems/steps";

/** Clients are compared by their shares, because their approximate rates would not add up to the queue's. */
const clientColumns = (total: number): Column<Client>[] => [
  {
    title: "Client",
    cell: (client) => (
      <span title={client.principal}>
        <Text value={client.principal.replace(/^arn:aws[a-z-]*:\w+::(000000000000:)?/, "")} />
        <small class="below mono">
          <Text value={client.address} />
        </small>
      </span>
    ),
  },
  { title: "Share", class: "number", cell: (client) => percent(client.messages_last_minute, total) },
  { title: "Last seen", class: "number", cell: (client) => `${duration(client.last_seconds_ago)} ago` },
];

function Clients({ source, side }: { source: Polled<QueueClients>; side: "senders" | "receivers" }) {
  return (
    <Panel title={`Top ${side}`} source={source}>
      <Loaded source={source}>
        {(clients) =>
          clients[side].length === 0 ? (
            <Empty title={`No recent ${side}`} />
          ) : (
            <Table
              label={`Top ${side}`}
              columns={clientColumns(
                clients[side].reduce((sum, client) => sum + client.messages_last_minute, 0),
              )}
              rows={clients[side]}
              rowKey={(client) => client.principal + client.address}
            />
          )
        }
      </Loaded>
    </Panel>
  );
}

export function OverviewTab({ queue, source }: { queue: Resource; source: Polled<QueueSummary> }) {
  const history = usePoll((signal) => admin.queueHistory(queue, signal), SLOW_MS);
  const clients = usePoll((signal) => admin.clients(queue, signal));
  const summary = source.data;
  if (!summary && source.error)
    return (
      <div class="panel">
        <Failure error={source.error} />
      </div>
    );
  const show = (format: (summary: QueueSummary) => string) => (summary ? format(summary) : NONE);
  // The banner above the tabs already reports a pause.
  const problems = summary ? problemsOf(summary).filter((problem) => problem.kind !== "paused") : [];
  const limit = (name: string) => summary?.controls?.[name] && `of ${count(Number(summary.controls[name]))}`;
  return (
    <>
      {problems.length > 0 && (
        <section class="panel" aria-label="Problems">
          <h2 class="unseen">Problems</h2>
          <ul>
            {problems.map((problem) => (
              <Problem key={problem.kind} problem={problem} steps={stepsOf(problem)} isOwnPage />
            ))}
          </ul>
        </section>
      )}
      <Stats
        items={[
          ["Visible", show((s) => count(s.visible))],
          ["In flight", show((s) => count(s.in_flight)), limit("max-in-flight")],
          ["Delayed", show((s) => count(s.delayed))],
          ["Oldest", show((s) => duration(s.oldest_age_seconds))],
          ["Sent", show((s) => perSecond(s.sent.messages_last_minute)), "/s"],
          ["Deleted", show((s) => perSecond(s.deleted.messages_last_minute)), "/s"],
        ]}
      />
      <HistoryCharts source={history} hasAge />
      <FlowPanel load={(signal) => flowOfQueue(queue, signal)} />
      <div class="columns">
        <Clients source={clients} side="senders" />
        <Clients source={clients} side="receivers" />
      </div>
    </>
  );
}
