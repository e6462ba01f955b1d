// Converts between the text of the delivery controls and the fields of their form.
import { FieldError } from "../../lib/fieldError";
import { count } from "../../lib/format";

export const TAG_PREFIX = "squorum:control:";

/** The value of each control, by the name of its tag without the prefix. */
export type Controls = Record<string, string | undefined>;

export interface ControlFields {
  min: string;
  max: string;
  factor: string;
  rate: string;
  unit: string;
  burst: string;
  inFlight: string;
  messages: string;
}

function settingsOf(text = ""): Controls {
  return Object.fromEntries(text.split(/\s+/).map((word) => word.split("=")));
}

export function fieldsOf(controls: Controls): ControlFields {
  const { min = "", max = "", factor = "" } = settingsOf(controls["retry-delay"]);
  const [, rate = "", unit = "s"] = /(\d+)\/(\w+)/.exec(controls["max-rate"] ?? "") ?? [];
  const { burst = "" } = settingsOf(controls["max-rate"]);
  const { "max-in-flight": inFlight = "", "max-messages": messages = "" } = controls;
  return { min, max, factor, rate, unit, burst, inFlight, messages };
}

/** A duration without a unit is in seconds. */
const time = (text: string) => text.replace(/\s+/g, "").replace(/^\d+$/, "$&s");

const UNITS_MS: Record<string, number> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };

function delayMs(label: string, text: string): number {
  const terms = time(text).split(/(?<=[a-z])(?=[\d.])/);
  const ms = terms.reduce((sum, term) => {
    const [, number, unit = ""] = /^([\d.]+)(ms|s|m|h)$/.exec(term) ?? [];
    return sum + Number(number) * (UNITS_MS[unit] ?? NaN);
  }, 0);
  if (ms >= 1 && ms <= 12 * 3_600_000) return ms;
  throw new FieldError(label, "Enter a time from 1ms to 12h, such as 5s, 10m or 2h.");
}

/** Both delays are parts of one tag, so the node's error could not tell which of them is wrong. */
export function checkDelays({ min, max }: ControlFields): void {
  if (!min.trim()) return;
  const first = delayMs("First delay", min);
  if (max.trim() && delayMs("Longest delay", max) < first)
    throw new FieldError("Longest delay", "This must not be shorter than the first delay.");
}

/** The text of a control that is off is empty. */
function textsOf({ min, max, factor, rate, unit, burst, inFlight, messages }: ControlFields) {
  const words = (settings: Record<string, string>) =>
    Object.entries(settings).flatMap(([name, value]) => (value ? [`${name}=${value}`] : []));
  return {
    "retry-delay": min.trim() && words({ min: time(min), max: time(max), factor }).join(" "),
    "max-rate": rate && [`${rate}/${unit}`, ...words({ burst })].join(" "),
    "max-in-flight": inFlight,
    "max-messages": messages,
  };
}

/** Returns only the controls that were edited, so that saving does not undo another user's changes. */
export function changesOf(before: ControlFields, after: ControlFields): Record<string, string> {
  const old: Controls = textsOf(before);
  return Object.fromEntries(Object.entries(textsOf(after)).filter(([name, text]) => text !== old[name]));
}

/** Returns the label of each control other than the pause, and its value in words if it is on. */
export function describe(controls: Controls = {}): [label: string, value: string][] {
  const { min, max, factor, rate, unit, burst, inFlight, messages } = fieldsOf(controls);
  const isConstant = min === max || factor === "1";
  const growth = isConstant
    ? ""
    : `${max ? ` to ${max}` : " and up"}${factor && factor !== "2" ? `, factor ${factor}` : ""}`;
  return [
    ["Retry delay", min && min + growth],
    ["Maximum rate", rate && `${count(Number(rate))}/${unit}${burst && `, burst ${count(Number(burst))}`}`],
    ["Maximum in flight", inFlight && count(Number(inFlight))],
    ["Maximum messages", messages && count(Number(messages))],
  ];
}

/** Returns a phrase for each control that is on, other than the pause. */
export function summarize(controls?: Controls): string[] {
  return describe(controls).flatMap(([label, value]) => (value ? [`${label} ${value}`] : []));
}

/** Returns the time at which a pause ends, or null if it lasts until the queue is resumed. */
export function pauseEndMs(paused: string): number | null {
  return Date.parse(paused) || null;
}
