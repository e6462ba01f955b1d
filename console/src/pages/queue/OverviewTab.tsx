import { admin } from "../../api/admin";
import type { Client, QueueClients, QueueLinks, QueueSummary } from "../../api/types";
import { HistoryCharts } from "../../charts/HistoryCharts";
import { count, duration, NONE, rate } from "../../lib/format";
import { type Polled, SLOW_MS, usePoll } from "../../lib/poll";
import { arnOf, type Resource } from "../../lib/resource";
import { Failure, Loaded, Panel } from "../../ui/Panel";
import { ArnLink, Count, Empty, Facts, Stats } from "../../ui/parts";
import { type Column, Table } from "../../ui/Table";
import { Text } from "../../ui/Text";
import { DeliveryBadge } from "../functions/delivery";
import { Problem } from "../problems/Problem";

const CLIENT_COLUMNS: Column<Client>[] = [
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
  { title: "Per minute", class: "number", cell: (client) => <Count value={client.messages_last_minute} /> },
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
              columns={CLIENT_COLUMNS}
              rows={clients[side]}
              rowKey={(client) => client.principal + client.address}
            />
          )
        }
      </Loaded>
    </Panel>
  );
}

function Links({ links }: { links: QueueLinks }) {
  const none = <span class="muted">None</span>;
  const list = (arns: string[]) =>
    arns.length ? (
      <ul>
        {arns.map((arn) => (
          <li key={arn}>
            <ArnLink arn={arn} />
          </li>
        ))}
      </ul>
    ) : (
      none
    );
  const functions = (
    <ul>
      {links.mappings.map((mapping) => (
        <li key={mapping.id}>
          <ArnLink arn={mapping.function} /> <DeliveryBadge delivery={mapping.delivery} />
        </li>
      ))}
    </ul>
  );
  return (
    <Facts
      items={[
        ["Dead-letter queue", list(links.dead_letter_queue ? [links.dead_letter_queue] : [])],
        ["Dead letters from", links.dead_letter_sources.length > 0 && list(links.dead_letter_sources)],
        ["Topics", list([...new Set(links.subscriptions.map(({ topic }) => topic))])],
        ["Functions", links.mappings.length ? functions : none],
      ]}
    />
  );
}

export function OverviewTab({ queue, source }: { queue: Resource; source: Polled<QueueSummary> }) {
  const history = usePoll((signal) => admin.queueHistory(queue, signal), SLOW_MS);
  const clients = usePoll((signal) => admin.clients(queue, signal));
  const links = usePoll((signal) => admin.links(queue, signal), SLOW_MS);
  const summary = source.data;
  if (!summary && source.error)
    return (
      <div class="panel">
        <Failure error={source.error} />
      </div>
    );
  const show = (format: (summary: QueueSummary) => string) => (summary ? format(summary) : NONE);
  const problems = summary?.problems ?? [];
  return (
    <>
      {problems.length > 0 && (
        <section class="panel" aria-label="Problems">
          <h2 class="unseen">Problems</h2>
          <ul>
            {problems.map((problem) => (
              <Problem key={problem.problem} diagnosis={problem} resource={arnOf("sqs", queue)} isOwnPage />
            ))}
          </ul>
        </section>
      )}
      <Stats
        items={[
          ["Visible", show((s) => count(s.visible))],
          ["In flight", show((s) => count(s.in_flight))],
          ["Delayed", show((s) => count(s.delayed))],
          ["Oldest", show((s) => duration(s.oldest_age_seconds))],
          ["Sent", show((s) => rate(s.sent.messages_last_minute / 60)), "/s"],
          ["Deleted", show((s) => rate(s.deleted.messages_last_minute / 60)), "/s"],
        ]}
      />
      <HistoryCharts source={history} hasAge />
      <div class="columns">
        <Clients source={clients} side="senders" />
        <Clients source={clients} side="receivers" />
        <Panel title="Connections" source={links}>
          <Loaded source={links}>{(data) => <Links links={data} />}</Loaded>
        </Panel>
      </div>
    </>
  );
}
