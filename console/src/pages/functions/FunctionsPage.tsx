import { useState } from "preact/hooks";
import { admin } from "../../api/admin";
import type { FunctionDetails, TriggerDetails } from "../../api/types";
import { count, duration } from "../../lib/format";
import { replaceRoute } from "../../lib/navigation";
import { usePoll } from "../../lib/poll";
import { href, type Params } from "../../lib/routes";
import { SearchBox } from "../../ui/form";
import { Loaded, Panel, Stale } from "../../ui/Panel";
import { ArnLink, Badge, Count, Empty, PageHeader } from "../../ui/parts";
import { type Column, Pager, Table } from "../../ui/Table";
import { Text } from "../../ui/Text";
import { DeliveryBadge, DeliveryNote } from "./delivery";

const PAGE_SIZE = 50;

const COLUMNS: Column<TriggerDetails>[] = [
  {
    title: "Source",
    class: "half",
    cell: (trigger) => (
      <>
        <ArnLink arn={trigger.source} /> <small>{trigger.kind}</small>
        <DeliveryNote delivery={trigger.delivery} />
      </>
    ),
  },
  { title: "State", class: "short", cell: ({ delivery }) => <DeliveryBadge delivery={delivery} /> },
  { title: "Backlog", class: "number", cell: ({ delivery }) => <Count value={delivery.backlog} /> },
  { title: "Oldest", class: "number wide", cell: ({ delivery }) => duration(delivery.oldest_age_seconds) },
  { title: "Calls", class: "number wide", cell: ({ delivery }) => <Count value={delivery.calls} /> },
  { title: "Errors", class: "number wide", cell: ({ delivery }) => <Count value={delivery.errors} /> },
  {
    title: "Throttles",
    class: "number widest",
    cell: ({ delivery }) => <Count value={delivery.throttles} />,
  },
];

function FunctionPanel({ details: { name, settings, triggers } }: { details: FunctionDetails }) {
  const [page, setPage] = useState(0);
  const note = settings ? (
    <span class="mono">
      <Text value={settings.url} />
    </span>
  ) : (
    <Badge tone="warning">not defined on this node</Badge>
  );
  const limits = settings && (
    <small>
      {settings.format} format · timeout {duration(settings.timeout_seconds)} · concurrency{" "}
      {count(settings.concurrency)}
    </small>
  );
  return (
    <Panel title={name} note={note} actions={limits}>
      {triggers.length ? (
        <Table
          label={`Triggers of ${name}`}
          columns={COLUMNS}
          rows={triggers.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE)}
          rowKey={(trigger) => trigger.id}
        />
      ) : (
        <p class="panel-body muted">No mapping or subscription invokes this function.</p>
      )}
      <Pager page={page} size={PAGE_SIZE} total={triggers.length} onPage={setPage} />
    </Panel>
  );
}

export function FunctionsPage({ params }: { params: Params }) {
  const source = usePoll(admin.functions);
  const search = (params.search ?? "").trim().toLowerCase();
  const isMatch = ({ name, triggers }: FunctionDetails) =>
    [name, ...triggers.map((trigger) => trigger.source)].some((text) => text.toLowerCase().includes(search));
  const shown = source.data?.functions.filter(isMatch) ?? [];
  return (
    <>
      <PageHeader title="Functions" badges={<Stale source={source} />}>
        <SearchBox
          label="Search functions and sources"
          value={params.search ?? ""}
          onChange={(search) => replaceRoute(href("functions", { search }))}
        />
      </PageHeader>
      {shown.map((details) => (
        <FunctionPanel key={details.name} details={details} />
      ))}
      {shown.length === 0 && (
        <div class="panel">
          <Loaded source={source}>
            {({ functions }) =>
              functions.length ? (
                <Empty icon="search" title="No function matches" />
              ) : (
                <Empty icon="function" title="No functions yet">
                  <p>
                    A function is an HTTP endpoint that Squorum calls with messages. Define one with{" "}
                    <code>squorum serve --function NAME=URL</code>, and then map a queue or subscribe it to a
                    topic.
                  </p>
                </Empty>
              )
            }
          </Loaded>
        </div>
      )}
    </>
  );
}
