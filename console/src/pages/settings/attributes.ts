import { arnOf, parseArn, resolveQueue, type Scope } from "../../lib/resource";

export type Attributes = Record<string, string>;

export const NUMERIC_ATTRIBUTES = [
  { name: "VisibilityTimeout", label: "Visibility timeout (seconds)", range: [0, 43_200], initial: 30 },
  {
    name: "MessageRetentionPeriod",
    label: "Retention period (seconds)",
    range: [60, 1_209_600],
    initial: 345_600,
  },
  { name: "DelaySeconds", label: "Delivery delay (seconds)", range: [0, 900], initial: 0 },
  { name: "ReceiveMessageWaitTimeSeconds", label: "Receive wait time (seconds)", range: [0, 20], initial: 0 },
  {
    name: "MaximumMessageSize",
    label: "Maximum message size (bytes)",
    range: [1024, 1_048_576],
    initial: 1_048_576,
  },
] as const;

/** Returns the `RedrivePolicy` attribute. The empty string removes the policy. */
export function redrivePolicy(target: string, receives: string, scope: Scope): string {
  if (!target.trim()) return "";
  return JSON.stringify({
    deadLetterTargetArn: arnOf("sqs", resolveQueue(target, scope)),
    maxReceiveCount: Number(receives),
  });
}

export function parseRedrivePolicy(text: string | undefined): { target: string; receives: string } {
  const policy = JSON.parse(text || "{}");
  return {
    target: parseArn(policy.deadLetterTargetArn ?? "").name,
    receives: String(policy.maxReceiveCount ?? 5),
  };
}

/** Returns only the entries that differ, so that saving does not undo another user's changes. */
export function changed(before: Attributes, after: Attributes): Attributes {
  return Object.fromEntries(Object.entries(after).filter(([name, value]) => before[name] !== value));
}
