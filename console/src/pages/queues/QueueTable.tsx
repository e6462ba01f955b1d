import type { QueueSummary } from "../../api/types";
import { Sparkline } from "../../charts/Sparkline";
import { duration } from "../../lib/format";
import { arnOf, scopeLabel } from "../../lib/resource";
import { queueHref } from "../../lib/routes";
import { Icon } from "../../ui/Icon";
import { Badge, Count, Rate } from "../../ui/parts";
import { type Column, Table } from "../../ui/Table";
import { summarize } from "../controls/controls";

export const ORDERS = ["problem", "name", "size", "age", "traffic"] as const;
export type Order = (typeof ORDERS)[number];
type Sort = Column<QueueSummary>["sort"];

export const queueKey = (queue: QueueSummary) => arnOf("sqs", queue);

function Status({ queue, isStale }: { queue: QueueSummary; isStale: boolean }) {
  const [worst, ...others] = queue.problems ?? [];
  if (!worst) return <span class="zero">{isStale ? "Unknown" : "OK"}</span>;
  return (
    <span title={worst.cause}>
      <Badge tone={worst.severity}>{worst.title}</Badge>
      {others.length > 0 && <small> +{others.length}</small>}
    </span>
  );
}

function Name({ queue }: { queue: QueueSummary }) {
  const scope = scopeLabel(queue);
  const controls = summarize(queue.controls);
  if (queue.controls?.paused) controls.unshift("Paused");
  return (
    <>
      <a class="name" href={queueHref(queue)}>
        {queue.name}
      </a>
      {scope && <small> {scope}</small>}
      {controls.length > 0 && (
        <span class="has-controls" role="img" aria-label={controls.join(", ")} title={controls.join("\n")}>
          <Icon name={queue.controls?.paused ? "pause" : "sliders"} />
        </span>
      )}
    </>
  );
}

export function QueueTable({
  label,
  rows,
  isStale,
  sortBy,
}: {
  label: string;
  rows: QueueSummary[];
  isStale: boolean;
  sortBy?: (order: Order) => Sort;
}) {
  const columns: Column<QueueSummary>[] = [
    { title: "Queue", class: "lead", sort: sortBy?.("name"), cell: (queue) => <Name queue={queue} /> },
    {
      title: "Status",
      class: "status",
      sort: sortBy?.("problem"),
      cell: (queue) => <Status queue={queue} isStale={isStale} />,
    },
    { title: "Last hour", class: "wide", cell: (queue) => <Sparkline values={queue.trend ?? []} /> },
    {
      title: "Visible",
      class: "number",
      sort: sortBy?.("size"),
      cell: (queue) => <Count value={queue.visible} />,
    },
    { title: "In flight", class: "number wide", cell: (queue) => <Count value={queue.in_flight} /> },
    { title: "Delayed", class: "number widest", cell: (queue) => <Count value={queue.delayed} /> },
    {
      title: "Oldest",
      class: "number wide",
      sort: sortBy?.("age"),
      cell: ({ oldest_age_seconds: age }) => (
        <span class={age == null ? "zero" : undefined}>{duration(age)}</span>
      ),
    },
    {
      title: "Sent/s",
      class: "number wide",
      sort: sortBy?.("traffic"),
      cell: (queue) => <Rate lastMinute={queue.sent.messages_last_minute} />,
    },
    {
      title: "Deleted/s",
      class: "number widest",
      cell: (queue) => <Rate lastMinute={queue.deleted.messages_last_minute} />,
    },
  ];
  return <Table label={label} columns={columns} rows={rows} rowKey={queueKey} />;
}
