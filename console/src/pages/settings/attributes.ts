import { FieldError } from "../../lib/fieldError";
import { arnOf, parseArn, type Resource, resolveQueue, type Scope } from "../../lib/resource";

export type Attributes = Record<string, string>;

export const RETENTION = {
  name: "MessageRetentionPeriod",
  label: "Retention period (seconds)",
  range: [60, 1_209_600],
  initial: 345_600,
} as const;

export const NUMERIC_ATTRIBUTES = [
  { name: "VisibilityTimeout", label: "Visibility timeout (seconds)", range: [0, 43_200], initial: 30 },
  RETENTION,
  { name: "DelaySeconds", label: "Delivery delay (seconds)", range: [0, 900], initial: 0 },
  { name: "ReceiveMessageWaitTimeSeconds", label: "Receive wait time (seconds)", range: [0, 20], initial: 0 },
  {
    name: "MaximumMessageSize",
    label: "Maximum message size (bytes)",
    range: [1024, 1_048_576],
    initial: 1_048_576,
  },
] as const;

/** Returns the ARN of the queue whose name or ARN the user has entered in the field `label`. */
export function queueArn(label: string, text: string, scope: Scope): string {
  const queue = resolveQueue(text, scope);
  if (/^[\w-]+(\.fifo)?$/.test(queue.name) && queue.name.length <= 80) return arnOf("sqs", queue);
  throw new FieldError(label, "A queue's name has up to 80 letters, digits, hyphens and underscores.");
}

/** Returns the `RedrivePolicy` attribute. The empty string removes the policy. */
export function redrivePolicy(target: string, receives: string, queue: Resource): string {
  if (!target.trim()) return "";
  const deadLetterTargetArn = queueArn("Dead-letter queue", target, queue);
  if (deadLetterTargetArn === arnOf("sqs", queue))
    throw new FieldError("Dead-letter queue", "A queue cannot be its own dead-letter queue.");
  return JSON.stringify({ deadLetterTargetArn, maxReceiveCount: Number(receives) });
}

export function parseRedrivePolicy(text: string | undefined): { target: string; receives: string } {
  const policy = JSON.parse(text || "{}");
  return {
    target: parseArn(policy.deadLetterTargetArn ?? "").name,
    receives: String(policy.maxReceiveCount ?? 5),
  };
}

export interface AllowedSources {
  permission: string;
  /** The names of the queues, separated by commas or white space. */
  sources: string;
}

export function parseAllowPolicy(text: string | undefined): AllowedSources {
  const { redrivePermission = "allowAll", sourceQueueArns = [] } = JSON.parse(text || "{}");
  const names = sourceQueueArns.map((arn: string) => parseArn(arn).name);
  return { permission: redrivePermission, sources: names.join("\n") };
}

export function allowPolicy({ permission, sources }: AllowedSources, scope: Scope): string {
  if (permission !== "byQueue") return JSON.stringify({ redrivePermission: permission });
  const names = new Set(sources.split(/[\s,]+/).filter(Boolean));
  if (names.size === 0 || names.size > 10) throw new FieldError("Source queues", "Enter one to ten queues.");
  const sourceQueueArns = [...names].map((name) => queueArn("Source queues", name, scope));
  return JSON.stringify({ redrivePermission: permission, sourceQueueArns });
}

/** Returns only the entries that differ, so that saving does not undo another user's changes. */
export function changed(before: Attributes, after: Attributes): Attributes {
  return Object.fromEntries(Object.entries(after).filter(([name, value]) => before[name] !== value));
}
