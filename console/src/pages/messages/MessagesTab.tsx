import { useLayoutEffect, useMemo } from "preact/hooks";
import type { QueueSummary } from "../../api/types";
import { clock, count, plural } from "../../lib/format";
import { navigate } from "../../lib/navigation";
import type { Resource } from "../../lib/resource";
import { type Params, queueHref } from "../../lib/routes";
import { Button } from "../../ui/Button";
import { ErrorNotice } from "../../ui/Dialog";
import { useForm } from "../../ui/form";
import { Failure, Skeleton } from "../../ui/Panel";
import { Empty, Notice } from "../../ui/parts";
import { Text } from "../../ui/Text";
import { ActionBar } from "../bulk/ActionBar";
import { positionsOf } from "../bulk/target";
import { useSelection } from "../bulk/useSelection";
import { CauseOf } from "../causes/Cause";
import { depthOf } from "../queue/destructive";
import { Filters } from "./Filters";
import { criteria, type Filter, filterOf, isSameFilter, paramsOf, problemOf } from "./filter";
import { MessageTable } from "./MessageTable";
import { LISTED_MAX, reloadMessages, type Search, useSearch } from "./useSearch";

function Footer({
  search,
  depth,
  onStop,
  onMore,
}: {
  search: Search;
  depth: number;
  onStop: () => void;
  onMore: () => void;
}) {
  const { messages, scanned, isRunning, isComplete } = search;
  const total = Math.max(depth, scanned);
  const canContinue = !isRunning && !isComplete && messages.length < LISTED_MAX;
  return (
    <div class="panel-footer">
      <span role="status">
        {isRunning ? "Searching: " : ""}
        {plural(messages.length, "message")} listed,{" "}
        {isComplete ? `all ${count(scanned)}` : `${count(scanned)} of about ${count(total)}`} scanned at{" "}
        {clock(search.startedAtMs)}.
        {!isComplete && messages.length >= LISTED_MAX && " Narrow the search to see others."}
      </span>
      {isRunning && <progress aria-label="Search progress" max={total || 1} value={scanned} />}
      {(isRunning || canContinue) && (
        <Button onClick={isRunning ? onStop : onMore}>{isRunning ? "Stop the search" : "Load more"}</Button>
      )}
    </div>
  );
}

function Nothing({ search, filter, onRetry }: { search: Search; filter: Filter; onRetry: () => void }) {
  const problem = problemOf(filter);
  if (problem)
    return (
      <div class="panel-body">
        <Notice tone="critical">
          {problem.label}: {problem.message}
        </Notice>
      </div>
    );
  if (search.error) return <Failure error={search.error} onRetry={onRetry} />;
  if (search.isRunning) return <Skeleton />;
  if (!search.isComplete)
    return (
      <Empty icon="search" title="No match so far">
        The search was stopped before it reached the end of the queue.
      </Empty>
    );
  if (criteria(filter).length)
    return (
      <Empty icon="search" title="No message matches">
        The message may have been deleted, dead-lettered or redriven, or it may have expired.
      </Empty>
    );
  return (
    <Empty
      title={
        filter.state === "all" ? "The queue is empty" : `No messages are ${filter.state.replace("-", " ")}`
      }
    >
      This list changes only when you refresh it.
    </Empty>
  );
}

export function MessagesTab({
  queue,
  summary,
  params,
}: {
  queue: Resource;
  summary?: QueueSummary;
  params: Params;
}) {
  const filter = filterOf(params);
  const { search, key, stop, more } = useSearch(queue, filter);
  const form = useForm(filter);
  const isUnapplied = !isSameFilter(form[0], filter);
  const depth = summary ? depthOf(summary) : 0;
  const target = { queue, filter, depth };
  const selection = useSelection(target, key);
  // "All matches" would be ambiguous while the form shows a filter that has not been applied.
  const isAll = selection.matches.isAll || selection.found !== undefined;
  useLayoutEffect(() => {
    if (isAll && isUnapplied) selection.select([]);
  }, [isAll, isUnapplied]);
  const positions = useMemo(() => positionsOf(selection.matches.messages), [selection.matches]);
  const selected = new Set(search.messages.filter((message) => positions.has(message.Position)));
  const onSearch = (next: Filter) =>
    isSameFilter(next, filter) ? reloadMessages() : navigate(queueHref(queue, "messages", paramsOf(next)));
  const hasRows = search.messages.length > 0;
  const [unreadable] = search.unreadable;
  return (
    <>
      {unreadable && (
        <Notice tone="warning">
          {plural(search.unreadable.length, "message")} could not be decrypted and cannot be listed:{" "}
          <Text value={unreadable.reason} />
        </Notice>
      )}
      <div class="panel">
        <Filters filter={filter} form={form} summary={summary} onSearch={onSearch} />
        {filter.cause && search.messages[0] && (
          <div class="toolbar cause-filter">
            <span class="muted nowrap">Only this cause:</span>
            <CauseOf message={search.messages[0]} isGroup />
            <a class="end nowrap" href={queueHref(queue, "causes")}>
              View all causes
            </a>
          </div>
        )}
        <ActionBar
          target={target}
          selection={selection}
          isUnapplied={isUnapplied}
          canSelectAll={hasRows && (!search.isComplete || selected.size < search.messages.length)}
        />
        {hasRows ? (
          <MessageTable
            key={key}
            messages={search.messages}
            isComplete={search.isComplete}
            selected={selected}
            onSelect={(messages) => selection.select(search.messages.filter((it) => messages.has(it)))}
          />
        ) : (
          <Nothing search={search} filter={filter} onRetry={more} />
        )}
        {hasRows && search.error && (
          <div class="panel-body">
            <ErrorNotice error={search.error} />
          </div>
        )}
        {(hasRows || (!search.isComplete && !search.error)) && (
          <Footer search={search} depth={depth} onStop={stop} onMore={more} />
        )}
      </div>
    </>
  );
}
