import { admin } from "../../api/admin";
import type { FunctionDetails } from "../../api/types";
import { duration, plural } from "../../lib/format";
import { replaceRoute } from "../../lib/navigation";
import { isStale, usePoll } from "../../lib/poll";
import { functionHref, href, type Params } from "../../lib/routes";
import { SearchBox } from "../../ui/form";
import { Loaded, Stale } from "../../ui/Panel";
import { Count, Empty, PageHeader, Rate } from "../../ui/parts";
import { type Column, Table } from "../../ui/Table";
import { DeliveryNote } from "./delivery";
import { backlogOf, FunctionStatus, oldestOf } from "./summary";

const COLUMNS: Column<FunctionDetails>[] = [
  {
    title: "Function",
    class: "half",
    cell: ({ name, triggers: [worst] }) => (
      <>
        <a class="name" href={functionHref(name)}>
          {name}
        </a>
        {worst && <DeliveryNote delivery={worst.delivery} />}
      </>
    ),
  },
  { title: "Status", cell: (details) => <FunctionStatus details={details} /> },
  {
    title: "Delivered/s",
    class: "number wide",
    cell: ({ last_minute }) => <Rate lastMinute={last_minute?.delivered} />,
  },
  {
    title: "Failed/s",
    class: "number wide",
    cell: ({ last_minute }) => <Rate lastMinute={last_minute?.failed} />,
  },
  { title: "Backlog", class: "number", cell: (details) => <Count value={backlogOf(details)} /> },
  { title: "Oldest", class: "number widest", cell: (details) => duration(oldestOf(details)) },
];

export function FunctionsPage({ params }: { params: Params }) {
  const source = usePoll(admin.functions);
  const search = (params.search ?? "").trim().toLowerCase();
  const isMatch = ({ name, triggers }: FunctionDetails) =>
    [name, ...triggers.map((trigger) => trigger.source)].some((text) => text.toLowerCase().includes(search));
  const shown = source.data?.functions.filter(isMatch) ?? [];
  return (
    <>
      <PageHeader title="Functions" badges={<Stale source={source} />} />
      <div class={isStale(source) ? "panel stale" : "panel"}>
        <div class="toolbar">
          <SearchBox
            label="Search functions and sources"
            value={params.search ?? ""}
            onChange={(search) => replaceRoute(href("functions", { search }))}
          />
          {source.data && <span class="muted end">{plural(shown.length, "function")}</span>}
        </div>
        <Loaded source={source}>
          {({ functions }) =>
            shown.length ? (
              <Table label="Functions" columns={COLUMNS} rows={shown} rowKey={({ name }) => name} />
            ) : functions.length ? (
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
    </>
  );
}
