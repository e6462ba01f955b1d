import { useState } from "preact/hooks";
import { admin } from "../../api/admin";
import { now } from "../../api/clock";
import type { FunctionDetails, TriggerDetails } from "../../api/types";
import { type Outcome, OutcomeCharts, outcomeStats } from "../../charts/outcomes";
import { count, duration, NONE, nearTime } from "../../lib/format";
import { isStale, type Polled, usePoll } from "../../lib/poll";
import { Loaded, Panel, Stale } from "../../ui/Panel";
import { ArnLink, Badge, Count, Empty, PageHeader, Stats } from "../../ui/parts";
import { type Column, Pager, Table } from "../../ui/Table";
import { Text } from "../../ui/Text";
import { FlowPanel } from "../flow/FlowPanel";
import { flowOfFunction } from "../flow/graph";
import { DeliveryNote, StatusBadge } from "./delivery";
import { MappingButton } from "./MappingButton";
import { statusOfDelivery } from "./status";
import { backlogOf, FunctionStatus, oldestOf } from "./summary";

const PAGE_SIZE = 25;
/** The node does not count a mapping's dead letters for the function. The flow shows them instead. */
const OUTCOMES: Outcome[] = ["delivered", "filtered", "failed", "dropped"];

/** Only the runner knows the counts. */
function counted(field: "calls" | "errors" | "throttles") {
  return ({ delivery }: TriggerDetails) => (delivery.runner ? <Count value={delivery[field]} /> : NONE);
}

const COLUMNS: Column<TriggerDetails>[] = [
  {
    title: "Source",
    class: "half",
    cell: (trigger) => (
      <>
        <ArnLink arn={trigger.source} /> <small class="nowrap">{trigger.kind}</small>
        <DeliveryNote delivery={trigger.delivery} />
      </>
    ),
  },
  {
    title: "State",
    class: "short",
    cell: ({ delivery }) => <StatusBadge status={statusOfDelivery(delivery)} />,
  },
  { title: "Backlog", class: "number wide", cell: ({ delivery }) => <Count value={delivery.backlog} /> },
  { title: "Calls", class: "number wide", cell: counted("calls") },
  { title: "Errors", class: "number wide", cell: counted("errors") },
  { title: "Throttles", class: "number widest", cell: counted("throttles") },
  {
    title: "Counted since",
    class: "wide",
    cell: ({ delivery: { counted_since_ms: ms } }) => (ms ? nearTime(ms, now()) : NONE),
  },
  {
    title: "Actions",
    class: "select",
    isTitleHidden: true,
    cell: (trigger) => trigger.kind === "mapping" && <MappingButton mapping={trigger} />,
  },
];

function Triggers({ triggers, source }: { triggers: TriggerDetails[]; source: Polled<unknown> }) {
  const [page, setPage] = useState(0);
  return (
    <Panel title="Triggers" note={triggers.length > 0 && count(triggers.length)} source={source}>
      {triggers.length ? (
        <Table
          label="Triggers"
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

function Settings({ details: { settings } }: { details: FunctionDetails }) {
  if (!settings) return <Badge tone="warning">not defined on this node</Badge>;
  return (
    <>
      <span class="mono">
        <Text value={settings.url} />
      </span>
      <small>
        {settings.format} format · timeout {duration(settings.timeout_seconds)} · concurrency{" "}
        {count(settings.concurrency)}
      </small>
    </>
  );
}

export function FunctionPage({ name }: { name: string }) {
  const source = usePoll(admin.functions);
  const details = source.data?.functions.find((it) => it.name === name);
  const completeSinceMs = source.data?.outcomes_complete_since_ms;
  const staleClass = isStale(source) ? "stale" : undefined;
  const badges = (
    <>
      <span class={staleClass}>{details && <FunctionStatus details={details} />}</span>
      <Stale source={source} />
    </>
  );
  return (
    <>
      <PageHeader
        title={name}
        parent={["Functions", "#/functions"]}
        badges={badges}
        detail={details && <Settings details={details} />}
      />
      {details ? (
        <>
          <Triggers triggers={details.triggers} source={source} />
          {details.last_minute && (
            <>
              <div class={staleClass}>
                <Stats
                  items={[
                    ...outcomeStats(OUTCOMES, details.last_minute),
                    ["Backlog", count(backlogOf(details))],
                    ["Oldest", duration(oldestOf(details))],
                  ]}
                />
              </div>{" "}
              <OutcomeCharts shown={OUTCOMES} load={(signal) => admin.functionHistory(name, signal)} />
              {completeSinceMs && (
                <p class="muted">
                  The rates and charts are complete since {nearTime(completeSinceMs, now())}, when a node last
                  started or stopped.
                </p>
              )}
            </>
          )}
          <FlowPanel
            load={(signal) => flowOfFunction(name, details.triggers, signal)}
            version={details.triggers.map(({ delivery }) => delivery.state).join()}
          />
        </>
      ) : (
        <div class="panel">
          <Loaded source={source}>
            {() => (
              <Empty icon="search" title="This function does not exist">
                This node does not define it, and no mapping or subscription refers to it.
              </Empty>
            )}
          </Loaded>
        </div>
      )}
    </>
  );
}
