// The settings of a subscription, and their translation to and from the SNS API.
import { FieldError } from "../../lib/fieldError";
import { sentence } from "../../lib/format";
import { formatJson, isJson } from "../../lib/json";
import { arnOf, parseArn, type Resource, resolveQueue } from "../../lib/resource";

export const FILTER = "Filter policy (JSON)";
export const DEAD_LETTER_QUEUE = "Dead-letter queue";

export interface Settings {
  filter: string;
  scope: string;
  isRaw: boolean;
  /** A name or an ARN. */
  deadLetterQueue: string;
}

/** A queue, and the label of the field that names it. */
export type NamedQueue = [label: string, queue: Resource];

export function settingsOf(attributes: Record<string, string>, topic: Resource): Settings {
  const target: string = JSON.parse(attributes.RedrivePolicy ?? "{}").deadLetterTargetArn ?? "";
  const { name } = parseArn(target);
  return {
    filter: formatJson(attributes.FilterPolicy ?? ""),
    scope: attributes.FilterPolicyScope ?? "MessageAttributes",
    isRaw: attributes.RawMessageDelivery === "true",
    deadLetterQueue: target === arnOf("sqs", { ...topic, name }) ? name : target,
  };
}

export function namedQueue(label: string, text: string, topic: Resource): NamedQueue {
  if (!/^(arn:aws[a-z-]*:sqs:[a-z0-9-]+:\d{12}:)?[\w-]+(\.fifo)?$/.test(text.trim()))
    throw new FieldError(label, "Enter the name or the ARN of a queue.");
  return [label, resolveQueue(text, topic)];
}

export function deadLetterQueueOf({ deadLetterQueue: text }: Settings, topic: Resource, endpoint = "") {
  if (!text.trim()) return undefined;
  const named = namedQueue(DEAD_LETTER_QUEUE, text, topic);
  if (arnOf("sqs", named[1]) === endpoint)
    throw new FieldError(DEAD_LETTER_QUEUE, "It must differ from the subscribed queue.");
  return named;
}

/** The scope is empty without a filter, because the node does not report it then. */
export function attributesOf(settings: Settings, topic: Resource) {
  const filter = settings.filter.trim();
  if (filter && !isJson(filter)) throw new FieldError(FILTER, "The text is not valid JSON.");
  const [, target] = deadLetterQueueOf(settings, topic) ?? [];
  return {
    FilterPolicy: formatJson(filter),
    FilterPolicyScope: filter && settings.scope,
    RedrivePolicy: target ? JSON.stringify({ deadLetterTargetArn: arnOf("sqs", target) }) : "",
    RawMessageDelivery: String(settings.isRaw),
  };
}

export type Attributes = ReturnType<typeof attributesOf>;

/**
 * Returns the attributes to set, in order. The API sets one at a time, and it accepts a nested filter only
 * while the scope is the body.
 */
export function changesOf(before: Attributes, after: Attributes): (keyof Attributes)[] {
  const isScopeFirst = !before.FilterPolicy || after.FilterPolicyScope === "MessageBody";
  const filter: (keyof Attributes)[] = ["FilterPolicy"];
  if (after.FilterPolicyScope) filter.splice(isScopeFirst ? 0 : 1, 0, "FilterPolicyScope");
  return [...filter, "RedrivePolicy" as const, "RawMessageDelivery" as const].filter(
    (name) => before[name] !== after[name],
  );
}

export const ALREADY_SUBSCRIBED = "It is already subscribed. To change its settings, edit the subscription.";

/** Restates an error of the SNS API, which copies the wording of AWS. `endpoint` is that field's label. */
export function explain(message: string, endpoint: string): FieldError | undefined {
  const text = message.replace(/^(Invalid parameter: |Attributes Reason: )+/, "");
  const after = (prefix: RegExp) => sentence(text.replace(prefix, ""));
  if (text.includes("already exists with different")) return new FieldError(endpoint, ALREADY_SUBSCRIBED);
  if (text.includes("does not support nested"))
    return new FieldError("Filter scope", "A nested filter can apply only to the message body.");
  if (/^(FilterPolicy|Wildcard)/.test(text)) return new FieldError(FILTER, after(/^FilterPolicy:? /));
  if (text.startsWith("RedrivePolicy: "))
    return new FieldError(
      DEAD_LETTER_QUEUE,
      after(/^\w+: (deadLetterTargetArn )?/).replace("Must", "It must"),
    );
  if (text === "Unreachable Endpoint")
    return new FieldError(endpoint, "The node cannot resolve the host name.");
  if (text === "Lambda endpoint ARN")
    return new FieldError(endpoint, "Enter the name or the ARN of a function.");
  const reason = /^(.*?[Ee]ndpoint (ARN )?Reason: |Not authorized to subscribe .*?: )/;
  return reason.test(text) ? new FieldError(endpoint, after(reason)) : undefined;
}
