// The confirmations for purging and deleting a queue.
import { admin } from "../../api/admin";
import { onQueue } from "../../api/aws";
import type { QueueSummary } from "../../api/types";
import { count, plural } from "../../lib/format";
import { navigate } from "../../lib/navigation";
import { usePoll } from "../../lib/poll";
import { functionName, parseArn, type Resource, scopeLabel } from "../../lib/resource";
import { FormDialog } from "../../ui/Dialog";
import { Notice } from "../../ui/parts";
import { notify } from "../../ui/Toasts";
import { reloadMessages } from "../messages/useSearch";

export const depthOf = (queue: QueueSummary) => queue.visible + queue.in_flight + queue.delayed;

function useContents(queue: Resource): string {
  const { data, staleness } = usePoll((signal) => admin.queue(queue, signal));
  if (!data || staleness || data.uncounted_shards) return "all messages";
  return `${plural(depthOf(data), "message")} (${count(data.visible)} visible, ${count(data.in_flight)} in flight and ${count(data.delayed)} delayed)`;
}

export function Named({ resource }: { resource: Resource }) {
  const scope = scopeLabel(resource);
  return (
    <>
      <b>{resource.name}</b>
      {scope && ` (${scope})`}
    </>
  );
}

export function PurgeDialog({ queue }: { queue: Resource }) {
  const purge = async () => {
    await onQueue(queue, "PurgeQueue");
    notify(`Purged ${queue.name}.`);
    reloadMessages();
  };
  return (
    <FormDialog title="Purge the queue" submit="Purge queue" confirmName={queue.name} onSubmit={purge}>
      <p>
        This permanently deletes {useContents(queue)} from <Named resource={queue} />, regardless of any
        search filter. The queue and its settings remain.
      </p>
    </FormDialog>
  );
}

export function DeleteQueueDialog({ queue }: { queue: Resource }) {
  const links = usePoll((signal) => admin.links(queue, signal)).data;
  const users = [
    ...(links?.dead_letter_sources ?? []).map((arn) => `the queue ${parseArn(arn).name}`),
    ...(links?.subscriptions ?? []).map(({ topic }) => `the topic ${parseArn(topic).name}`),
    ...(links?.dead_letter_subscriptions ?? []).map(
      ({ topic }) => `a subscription of ${parseArn(topic).name}`,
    ),
    ...(links?.mappings ?? []).map((mapping) => `the function ${functionName(mapping.function)}`),
  ];
  const remove = async () => {
    await onQueue(queue, "DeleteQueue");
    notify(`Deleted ${queue.name}.`);
    navigate("#/queues");
  };
  return (
    <FormDialog title="Delete the queue" submit="Delete queue" confirmName={queue.name} onSubmit={remove}>
      <p>
        This permanently deletes <Named resource={queue} />, its settings and {useContents(queue)}.
      </p>
      {users.length > 0 && (
        <Notice tone="warning">
          The queue is still used by {users.slice(0, 5).join(", ")}
          {users.length > 5 && ` and ${count(users.length - 5)} more`}.
        </Notice>
      )}
    </FormDialog>
  );
}
