// The state of a mapping or a subscription in a word.
import type { Delivery, SubscriptionDetails, TriggerDetails } from "../../api/types";
import { count } from "../../lib/format";
import type { Tone } from "../../ui/parts";

export interface Status {
  label: string;
  tone: Tone;
}

const TONES = {
  failing: "critical",
  idle: "warning",
  unassigned: "warning",
  running: "good",
  disabled: "warning",
} as const;

const PROBLEMS = {
  unconfirmed: "unconfirmed",
  no_queue: "queue missing",
  forbidden: "denied by policy",
  no_key: "key unavailable",
  failing: "failing",
  idle: "idle",
};

export function statusOfDelivery({ state, is_queue_paused: isQueuePaused }: Delivery): Status {
  if (state === "running" && isQueuePaused) return { label: "queue paused", tone: "warning" };
  return { label: state === "disabled" ? "paused" : state, tone: TONES[state] };
}

/** Summarizes a function by its worst trigger. The node lists failing triggers first. */
export function statusOfFunction(triggers: Pick<TriggerDetails, "delivery">[]): Status | undefined {
  const all = triggers.map(({ delivery }) => statusOfDelivery(delivery));
  const worst = all.find(({ tone }) => tone !== "good") ?? all[0];
  const affected = all.filter(({ label }) => label === worst?.label).length;
  if (!worst || affected === all.length) return worst;
  return { ...worst, label: `${count(affected)} of ${count(all.length)} ${worst.label}` };
}

export function statusOfSubscription({ problem, delivery, diagnosis }: SubscriptionDetails): Status {
  if (problem) return { label: PROBLEMS[problem], tone: problem === "unconfirmed" ? "warning" : "critical" };
  if (diagnosis?.dropped) return { label: `${count(diagnosis.dropped)} dropped`, tone: "critical" };
  return delivery ? statusOfDelivery(delivery) : { label: "active", tone: "good" };
}
