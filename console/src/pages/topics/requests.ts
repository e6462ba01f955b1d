// Reads and changes subscriptions.
import { admin } from "../../api/admin";
import { onQueue, sns, textOf } from "../../api/aws";
import { toError } from "../../api/errors";
import { FieldError } from "../../lib/fieldError";
import { arnOf, parseArn, type Resource } from "../../lib/resource";
import { statusOfSubscription } from "../functions/status";
import { withGrant } from "./grant";
import { type Attributes, changesOf, type NamedQueue } from "./settings";

export async function loadAttributes(arn: string): Promise<Record<string, string>> {
  const xml = await sns(parseArn(arn), "GetSubscriptionAttributes", { SubscriptionArn: arn });
  return Object.fromEntries(
    [...xml.querySelectorAll("entry")].map((it) => [textOf(it, "key"), textOf(it, "value")]),
  );
}

/** Sets the attributes that differ. If the node rejects one, the earlier ones are restored. */
export async function saveAttributes(arn: string, before: Attributes, after: Attributes): Promise<void> {
  const set = (name: keyof Attributes, values: Attributes) =>
    sns(parseArn(arn), "SetSubscriptionAttributes", {
      SubscriptionArn: arn,
      AttributeName: name,
      AttributeValue: values[name],
    });
  let current = before;
  try {
    for (const name of changesOf(before, after)) {
      await set(name, after);
      current = { ...current, [name]: after[name] };
    }
  } catch (cause) {
    if (!toError(cause).isUncertain) for (const name of changesOf(current, before)) await set(name, before);
    throw cause;
  }
}

/** Returns the queue's policy, or null if the user may not read it. */
async function policyOf([label, queue]: NamedQueue): Promise<string | null> {
  try {
    const reply = await onQueue<{ Attributes?: { Policy?: string } }>(queue, "GetQueueAttributes", {
      AttributeNames: ["Policy"],
    });
    return reply.Attributes?.Policy ?? "";
  } catch (cause) {
    const { code, isDenied } = toError(cause);
    if (isDenied) return null;
    throw code === "QueueDoesNotExist"
      ? new FieldError(label, `The queue ${queue.name} does not exist.`)
      : cause;
  }
}

/**
 * Checks that the queues exist, which SNS does not do, allows the topic to send to them if `isGranting`, and
 * then calls `change`. If the node rejects a step, the policies are restored.
 */
export async function withQueues<T>(
  topic: Resource,
  [named, ...others]: NamedQueue[],
  isGranting: boolean,
  change: () => Promise<T>,
): Promise<T> {
  if (!named) return change();
  const [label, queue] = named;
  const next = () => withQueues(topic, others, isGranting, change);
  const before = await policyOf(named);
  const after = withGrant(before ?? "", arnOf("sqs", queue), arnOf("sns", topic));
  if (!isGranting || after === before) return next();
  const set = (Policy: string) => onQueue(queue, "SetQueueAttributes", { Attributes: { Policy } });
  const denied = new FieldError(
    label,
    'You may not change its policy. If it already allows this topic, clear "Allow the topic to send".',
  );
  if (before === null) throw denied;
  await set(after).catch((cause) => Promise.reject(toError(cause).isDenied ? denied : cause));
  const granted = await policyOf(named);
  try {
    return await next();
  } catch (cause) {
    // A statement that another client has added in the meantime must not be erased.
    if (!toError(cause).isUncertain && (await policyOf(named)) === granted) await set(before);
    throw cause;
  }
}

/** Returns the topic's subscriptions, or none if they cannot be read. */
export async function subscriptionsOf(topic: Resource) {
  return (await admin.topic(topic, undefined).catch(() => null))?.subscriptions ?? [];
}

/** Returns a sentence about anything that keeps a subscription from working, with a leading space. */
export async function caveatOf(arn: string): Promise<string> {
  const found = (await subscriptionsOf(parseArn(arn))).find((it) => it.arn === arn);
  if (found?.problem === "unconfirmed") return " Nothing is delivered until the endpoint confirms.";
  if (found?.problem) return ` Messages are not being delivered (${statusOfSubscription(found).label}).`;
  return found?.dead_letter_problem ? " The dead-letter queue cannot take messages from this topic." : "";
}
