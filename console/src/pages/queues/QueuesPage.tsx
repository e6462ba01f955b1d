import { admin } from "../../api/admin";
import { count, plural, sentence } from "../../lib/format";
import { replaceRoute } from "../../lib/navigation";
import { FAST_MS, isStale, usePoll } from "../../lib/poll";
import { href, type Params } from "../../lib/routes";
import { useSteadyOrder } from "../../lib/steadyOrder";
import { SearchBox, Segments, TagFilter } from "../../ui/form";
import { Loaded, Stale } from "../../ui/Panel";
import { Badge, Empty, PageHeader } from "../../ui/parts";
import { Pager } from "../../ui/Table";
import { CreateQueueButton, NoQueues } from "./CreateQueueDialog";
import { ORDERS, type Order, QueueTable, queueKey } from "./QueueTable";
import { UncountedShards } from "./UncountedShards";

const PAGE_SIZE = 50;

export function QueuesPage({ params }: { params: Params }) {
  const order = ORDERS.find((order) => order === params.order) ?? "problem";
  const page = Math.max(0, (Number.parseInt(params.page ?? "", 10) || 1) - 1);
  const search = params.search?.trim() || undefined;
  const tag = params.tag?.trim() || undefined;
  const reverse = params.reverse === "true" || undefined;
  const problems = params.problems === "true" || undefined;
  const query = {
    order,
    reverse,
    problems,
    search,
    tag,
    trends: true,
    limit: PAGE_SIZE,
    offset: page * PAGE_SIZE,
  };
  const view = JSON.stringify(query);
  const source = usePoll(async (signal) => ({ ...(await admin.queues(query, signal)), view }), FAST_MS, view);
  const [rows, holdOrder] = useSteadyOrder(source.data?.queues ?? [], source.data?.view ?? "", queueKey);
  const update = (changes: Params) => replaceRoute(href("queues", { ...params, page: "", ...changes }));
  const sortBy = (column: Order) => ({
    direction:
      column !== order
        ? undefined
        : (column === "name") === !reverse
          ? ("ascending" as const)
          : ("descending" as const),
    onClick: () => update({ order: column, reverse: column === order && !reverse ? "true" : "" }),
  });
  const list = source.data;
  return (
    <>
      <PageHeader title="Queues" badges={<Stale source={source} />}>
        <CreateQueueButton />
      </PageHeader>
      <div class={isStale(source) ? "panel stale" : "panel"}>
        <div class="toolbar">
          <SearchBox
            label="Search queues"
            value={params.search ?? ""}
            onChange={(search) => update({ search })}
          />
          <TagFilter value={params.tag ?? ""} onChange={(tag) => update({ tag })} />
          <Segments
            label="Queues to show"
            options={[
              ["", "All"],
              ["true", "With problems"],
            ]}
            value={problems ? "true" : ""}
            onChange={(problems) => update({ problems })}
          />
          <UncountedShards shards={list?.uncounted_shards} />
          {Boolean(list?.unreachable_nodes.length) && (
            <Badge tone="warning">
              Rates omit {plural(list?.unreachable_nodes.length ?? 0, "unreachable node")}
            </Badge>
          )}
          {list && (
            <span class="muted end">
              {plural(list.queue_count, "queue")}, {count(list.problem_count)} with
              {isStale(source) && " known"} problems
            </span>
          )}
        </div>
        <Loaded source={source}>
          {({ queue_count }) => {
            if (queue_count === 0 && source.staleness)
              return (
                <Empty icon="warning" title="The list cannot be confirmed">
                  {sentence(source.staleness)}
                </Empty>
              );
            if (queue_count === 0 && (search || tag))
              return (
                <Empty icon="search" title="No queue matches">
                  The search looks for the text anywhere in a queue's name. A tag filter needs a whole key, or
                  a key and its value, such as <code>team=shop</code>.
                </Empty>
              );
            if (queue_count === 0)
              return problems ? <Empty icon="good" title="No queue has a problem" /> : <NoQueues />;
            return (
              <>
                <div {...holdOrder}>
                  <QueueTable label="Queues" rows={rows} isStale={isStale(source)} sortBy={sortBy} />
                </div>
                <Pager
                  page={page}
                  size={PAGE_SIZE}
                  total={queue_count}
                  onPage={(next) => update({ page: next ? String(next + 1) : "" })}
                />
              </>
            );
          }}
        </Loaded>
      </div>
    </>
  );
}
