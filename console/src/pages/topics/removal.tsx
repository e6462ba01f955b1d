// The confirmations for removing a subscription and deleting a topic.
import { admin } from "../../api/admin";
import { sns } from "../../api/aws";
import type { SubscriptionDetails } from "../../api/types";
import { plural } from "../../lib/format";
import { navigate } from "../../lib/navigation";
import { ONCE, usePoll } from "../../lib/poll";
import { arnOf, parseArn, type Resource } from "../../lib/resource";
import { queueHref } from "../../lib/routes";
import { closeDialog, FormDialog } from "../../ui/Dialog";
import { Notice } from "../../ui/parts";
import { Text } from "../../ui/Text";
import { notify } from "../../ui/Toasts";
import { Named } from "../queue/destructive";
import { loadAttributes } from "./requests";

/** Counting the dead letters of a queue costs a peek, so further queues are named without a count. */
const COUNTED_MAX = 10;

/** Counts the dead letters that came from `subscriptions`. Returns null if not all could be examined. */
async function countIn(queue: Resource, subscriptions: SubscriptionDetails[], signal: AbortSignal) {
  const {
    visible,
    in_flight: inFlight,
    delayed,
    uncounted_shards: uncounted,
  } = await admin.queue(queue, signal);
  if (inFlight || delayed || uncounted) return null;
  if (!visible) return 0;
  const page = await admin.causes(queue, signal);
  if (page.next_token || page.unreadable) return null;
  const own = page.causes.filter(({ source }) => subscriptions.some(({ arn }) => arn === source));
  return own.reduce((sum, { count }) => sum + count, 0);
}

async function deadLettersOf(subscriptions: SubscriptionDetails[], signal: AbortSignal) {
  const existing = subscriptions.filter((it) => it.dead_letter_problem !== "no_queue");
  const arns = new Set(existing.flatMap((it) => it.dead_letter_queue ?? []));
  const found: { queue: Resource; count: number | null }[] = [];
  for (const queue of [...arns].map(parseArn)) {
    const count =
      found.length < COUNTED_MAX ? await countIn(queue, subscriptions, signal).catch(() => null) : null;
    found.push({ queue, count });
  }
  return found.filter(({ count }) => count !== 0);
}

/** Describes the messages that are lost or stranded with the subscriptions whose ARNs start with `prefix`. */
function useLosses(topic: Resource, prefix: string) {
  const source = usePoll((signal) => admin.topic(topic, signal));
  const subscriptions = source.data?.subscriptions.filter(({ arn }) => arn.startsWith(prefix));
  const backlog = subscriptions
    ?.filter(({ problem }) => problem !== "unconfirmed")
    .reduce((sum, { delivery }) => sum + (delivery?.backlog ?? 0), 0);
  // Messages leave the backlog when they become dead letters, so those are counted again when it empties.
  const { data: deadLetters } = usePoll(
    async (signal) => subscriptions && deadLettersOf(subscriptions, signal),
    ONCE,
    String(backlog && true),
  );
  const notices = (
    <>
      {source.error && (
        <Notice tone="warning">
          Undelivered messages cannot be counted. They will be lost, and dead letters can no longer be
          redriven to their subscriber.
        </Notice>
      )}
      {backlog ? (
        <Notice tone="warning">
          {plural(backlog, "undelivered message")} will be lost. To avoid that, wait until the backlog has
          been delivered or moved to a dead-letter queue.
        </Notice>
      ) : null}
      {deadLetters?.map(({ queue, count }) => (
        <Notice key={arnOf("sqs", queue)} tone="warning">
          <Named resource={queue} />{" "}
          {count ? `holds ${plural(count, "dead letter")}` : "may hold dead letters"} that can then no longer
          return to the subscriber, even if it subscribes again.{" "}
          <a href={queueHref(queue, "causes")} onClick={closeDialog}>
            Redrive the dead letters first
          </a>
          . Afterwards, you can only export them, delete them or move them to another queue.
        </Notice>
      ))}
    </>
  );
  return { subscriptions, notices, isLoading: !deadLetters && !source.error };
}

export function UnsubscribeDialog({
  subscription: { arn, endpoint, problem },
}: {
  subscription: SubscriptionDetails;
}) {
  const topic = parseArn(arn);
  const { notices, isLoading } = useLosses(topic, arn);
  // An endpoint that has unsubscribed itself is also unconfirmed, but it has no attributes and can be removed.
  const isPending = Boolean(usePoll(async () => problem === "unconfirmed" && loadAttributes(arn), ONCE).data);
  const remove = async () => {
    await sns(topic, "Unsubscribe", { SubscriptionArn: arn });
    notify("Removed the subscription.");
  };
  return (
    <FormDialog
      title="Remove the subscription"
      submit="Unsubscribe"
      confirmName={isPending ? undefined : topic.name}
      isDisabled={isLoading || isPending}
      onSubmit={remove}
    >
      <p>
        <b>
          <Text value={endpoint} />
        </b>{" "}
        {isPending ? (
          "has not confirmed the subscription, so it cannot be removed. It receives no messages, and the subscription expires two days after it was requested."
        ) : (
          <>
            will no longer receive the messages of <Named resource={topic} />.
          </>
        )}
      </p>
      {!isPending && notices}
    </FormDialog>
  );
}

export function DeleteTopicDialog({ topic }: { topic: Resource }) {
  const { subscriptions, notices, isLoading } = useLosses(topic, "");
  const remove = async () => {
    await sns(topic, "DeleteTopic", { TopicArn: arnOf("sns", topic) });
    notify(`Deleted ${topic.name}.`);
    navigate("#/topics");
  };
  return (
    <FormDialog
      title="Delete the topic"
      submit="Delete topic"
      confirmName={topic.name}
      isDisabled={isLoading}
      onSubmit={remove}
    >
      <p>
        This permanently deletes <Named resource={topic} /> and its{" "}
        {subscriptions ? plural(subscriptions.length, "subscription") : "subscriptions"}. The subscribed
        queues and their messages remain.
      </p>
      {notices}
    </FormDialog>
  );
}
