import { useState } from "preact/hooks";
import { admin } from "../../api/admin";
import type { CauseGroup } from "../../api/types";
import { count, NONE, percent } from "../../lib/format";
import { ONCE, usePoll } from "../../lib/poll";
import { parseArn, type Resource } from "../../lib/resource";
import { queueHref } from "../../lib/routes";
import { Button } from "../../ui/Button";
import { openDialog } from "../../ui/Dialog";
import { ArnLink } from "../../ui/parts";
import { type Column, Pager, Table } from "../../ui/Table";
import { Moment, Text } from "../../ui/Text";
import { type BulkAction, BulkDialog } from "../bulk/BulkDialog";
import { DELETE, REDRIVE } from "../bulk/forms";
import { needsOf } from "../bulk/needs";
import { filterOf } from "../messages/filter";
import { Cause } from "./Cause";

const PAGE_SIZE = 20;

/** The ARN of a subscription names only its topic, so the subscriber is looked up. */
function Subscriber({ arn }: { arn: string }) {
  const { data } = usePoll((signal) => admin.topic(parseArn(arn), signal), ONCE);
  const endpoint = data?.subscriptions.find((subscription) => subscription.arn === arn)?.endpoint;
  return (
    <small class="below">
      {endpoint ? <Text value={`to ${endpoint.replace(/^arn:.*:/, "")}`} /> : "a subscription"}
    </small>
  );
}

function Source({ arn }: { arn?: string | null }) {
  if (!arn) return <span class="zero">{NONE}</span>;
  return (
    <>
      <ArnLink arn={arn} />
      {parseArn(arn).service === "sns" && <Subscriber arn={arn} />}
    </>
  );
}

function Actions({ queue, group, depth }: { queue: Resource; group: CauseGroup; depth: number }) {
  const params = { state: "visible", cause: group.id };
  const open = (action: BulkAction) => () =>
    openDialog(<BulkDialog target={{ queue, filter: filterOf(params), depth }} action={action} />);
  return (
    <div class="actions">
      <a class="button" href={queueHref(queue, "messages", params)}>
        View
      </a>
      <Button icon="redrive" needs={needsOf(queue, "redrive")} onClick={open(REDRIVE)}>
        Redrive
      </Button>
      <Button
        icon="trash"
        kind="quiet"
        label="Delete"
        needs={needsOf(queue, "delete")}
        onClick={open(DELETE)}
      />
    </div>
  );
}

export function CauseTable({
  queue,
  groups,
  depth,
}: {
  queue: Resource;
  groups: CauseGroup[];
  depth: number;
}) {
  const [page, setPage] = useState(0);
  const total = groups.reduce((sum, group) => sum + group.count, 0);
  const columns: Column<CauseGroup>[] = [
    {
      title: "Messages",
      class: "share",
      cell: (group) => (
        <>
          <b>{count(group.count)}</b> <small>{percent(group.count, total)}</small>
          <progress aria-hidden="true" max={total} value={group.count} />
        </>
      ),
    },
    {
      title: "Cause",
      class: "reason",
      cell: ({ kind, pattern, text }) => (
        <>
          <Cause kind={kind} text={pattern || text} />
          {pattern && pattern !== text && (
            <details>
              <summary>Latest error</summary>
              <Cause kind={kind} text={text} />
            </details>
          )}
        </>
      ),
    },
    { title: "Source", class: "source", cell: ({ source }) => <Source arn={source} /> },
    {
      title: "Last failure",
      class: "nowrap widest",
      cell: ({ first_at_ms: firstMs, last_at_ms: lastMs }) => (
        <>
          <Moment ms={lastMs} />
          {firstMs && (
            <small class="below">
              first <Moment ms={firstMs} />
            </small>
          )}
        </>
      ),
    },
    {
      title: "Actions",
      class: "select",
      isTitleHidden: true,
      cell: (group) => <Actions queue={queue} group={group} depth={depth} />,
    },
  ];
  return (
    <div class="causes">
      <Table
        label="Causes"
        columns={columns}
        rows={groups.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE)}
        rowKey={({ id }) => id}
      />
      <Pager page={page} size={PAGE_SIZE} total={groups.length} onPage={setPage} />
    </div>
  );
}
