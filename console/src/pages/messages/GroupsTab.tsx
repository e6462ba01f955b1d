import { useState } from "preact/hooks";
import { admin } from "../../api/admin";
import type { MessageGroup } from "../../api/types";
import { replaceRoute } from "../../lib/navigation";
import { ONCE, refreshAll, usePoll } from "../../lib/poll";
import type { Resource } from "../../lib/resource";
import { type Params, queueHref } from "../../lib/routes";
import { Button } from "../../ui/Button";
import { Segments } from "../../ui/form";
import { Loaded, Stale } from "../../ui/Panel";
import { Badge, Count, Empty } from "../../ui/parts";
import { type Column, Table } from "../../ui/Table";
import { Moment, Text } from "../../ui/Text";

function columnsOf(queue: Resource): Column<MessageGroup>[] {
  return [
    {
      title: "Group",
      class: "lead",
      cell: ({ group_id: group }) => (
        <a class="name" href={queueHref(queue, "messages", { group })}>
          <Text value={group} />
        </a>
      ),
    },
    {
      title: "Lock",
      cell: (group) =>
        group.is_locked ? (
          <>
            <Badge tone="info">locked</Badge>
            {group.locked_until_ms && (
              <small>
                {" "}
                ends <Moment ms={group.locked_until_ms} />
              </small>
            )}
          </>
        ) : (
          <span class="zero">Free</span>
        ),
    },
    { title: "Messages", class: "number", cell: (group) => <Count value={group.messages} /> },
    {
      title: "First message",
      class: "wide",
      cell: ({ head_message_id: id }) =>
        id && (
          <a class="mono" href={queueHref(queue, "messages", { id })}>
            {id.slice(0, 8)}
          </a>
        ),
    },
    {
      title: "Receives",
      class: "number wide",
      cell: (group) => <Count value={group.head_receive_count} />,
    },
    { title: "Sent", class: "number wide", cell: (group) => <Moment ms={group.head_sent_at_ms} /> },
  ];
}

function Groups({ queue, isLockedOnly }: { queue: Resource; isLockedOnly: boolean }) {
  // The tokens of the pages up to the current one.
  const [tokens, setTokens] = useState<string[]>([]);
  const token = tokens.at(-1);
  const source = usePoll(
    (signal) => admin.groups(queue, signal, { limit: 50, token, locked: isLockedOnly || undefined }),
    ONCE,
    token,
  );
  const next = source.data?.next_token;
  return (
    <>
      <Loaded source={source}>
        {({ groups }) =>
          groups.length ? (
            <Table
              label="Message groups"
              columns={columnsOf(queue)}
              rows={groups}
              rowKey={(group) => group.group_id}
            />
          ) : (
            <Empty
              title={
                next ? "No groups on this page" : isLockedOnly ? "No group is locked" : "No message groups"
              }
            >
              A group exists for as long as it has messages.
            </Empty>
          )
        }
      </Loaded>
      <div class="panel-footer">
        <span>
          A group is locked while one of its messages is in flight. <Stale source={source} />
        </span>
        {(token || next) && (
          <div class="actions">
            <Button
              icon="left"
              label="Previous page"
              disabled={!token}
              onClick={() => setTokens(tokens.slice(0, -1))}
            />
            <Button
              icon="right"
              label="Next page"
              disabled={!next || next === token}
              onClick={() => next && setTokens([...tokens, next])}
            />
          </div>
        )}
      </div>
    </>
  );
}

export function GroupsTab({ queue, params }: { queue: Resource; params: Params }) {
  const locked = params.locked === "true" ? "true" : "";
  return (
    <div class="panel">
      <div class="toolbar">
        <Segments
          label="Groups to show"
          options={[
            ["", "All"],
            ["true", "Locked"],
          ]}
          value={locked}
          onChange={(locked) => replaceRoute(queueHref(queue, "groups", { locked }))}
        />
        <span class="end">
          <Button icon="refresh" onClick={refreshAll}>
            Refresh
          </Button>
        </span>
      </div>
      <Groups key={locked} queue={queue} isLockedOnly={locked === "true"} />
    </div>
  );
}
