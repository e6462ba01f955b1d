import { useState } from "preact/hooks";
import { admin } from "../../api/admin";
import type { FunctionDetails, TriggerDetails } from "../../api/types";
import { type Outcome, OutcomeCharts, outcomeStats } from "../../charts/outcomes";
import { count, duration } from "../../lib/format";
import { usePoll } from "../../lib/poll";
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
  { title: "Calls", class: "number wide", cell: ({ delivery }) => <Count value={delivery.calls} /> },
  { title: "Errors", class: "number wide", cell: ({ delivery }) => <Count value={delivery.errors} /> },
  {
    title: "Throttles",
    class: "number widest",
    cell: ({ delivery }) => <Count value={delivery.throttles} />,
  },
  {
    title: "Actions",
    class: "select",
    isTitleHidden: true,
    cell: (trigger) => trigger.kind === "mapping" && <MappingButton mapping={trigger} />,
  },
];

function Triggers({ triggers }: { triggers: TriggerDetails[] }) {
  const [page, setPage] = useState(0);
  return (
    <Panel title="Triggers" note={triggers.length > 0 && count(triggers.length)}>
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
  const badges = (
    <>
      {details && <FunctionStatus details={details} />}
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
          <Triggers triggers={details.triggers} />
          {details.last_minute && (
            <>
              <Stats
                items={[
                  ...outcomeStats(OUTCOMES, details.last_minute),
                  ["Backlog", count(backlogOf(details))],
                  ["Oldest", duration(oldestOf(details))],
                ]}
              />
              <OutcomeCharts shown={OUTCOMES} load={(signal) => admin.functionHistory(name, signal)} />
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
