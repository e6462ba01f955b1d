// Counts the results of a job and puts them into words.
import { count, plural } from "../../lib/format";
import type { Report } from "./jobs";

const REASONS_MAX = 10;
const IDS_MAX = 20;

export interface Plan {
  /** The verb in the past tense. */
  verb: string;
  total: number;
  deletesOriginals?: boolean;
}

export interface Tally {
  handled: number;
  done: number;
  /** The number of copies that were sent although their originals were not deleted. */
  onlySent: number;
  /** The number of messages for which the action may or may not have taken effect. */
  unknown: number;
  reasons: Map<string, { times: number; ids: string[] }>;
}

export const EMPTY_TALLY: Tally = { handled: 0, done: 0, onlySent: 0, unknown: 0, reasons: new Map() };

export function record(tally: Tally, ...[problem, details]: Parameters<Report>): Tally {
  const { reasons } = tally;
  const handled = tally.handled + 1;
  if (problem === null) return { ...tally, handled, done: tally.done + 1 };
  const reason = reasons.has(problem) || reasons.size < REASONS_MAX ? problem : "There were other reasons.";
  const { times, ids } = reasons.get(reason) ?? { times: 0, ids: [] };
  const named = details?.id && ids.length < IDS_MAX ? [...ids, details.id] : ids;
  return {
    ...tally,
    handled,
    onlySent: tally.onlySent + (details?.isSent ? 1 : 0),
    unknown: tally.unknown + (details?.isUnknown ? 1 : 0),
    reasons: new Map(reasons).set(reason, { times: times + 1, ids: named }),
  };
}

export function summarize(
  { verb, total, deletesOriginals }: Plan,
  tally: Tally,
  isCancelled: boolean,
): string {
  const { done, onlySent, unknown, handled } = tally;
  const share = (part: number, noun: string) =>
    `${part === total ? "" : `${count(part)} of `}${plural(total, noun)}`;
  return [
    `${verb} ${unknown ? "at least " : ""}${share(done + onlySent, "message")}.`,
    deletesOriginals && `Deleted ${share(done, "original")}.`,
    unknown && `The result for ${plural(unknown, "message")} is unknown.`,
    handled < total &&
      (isCancelled ? "The action was cancelled." : "The action stopped at the first failure."),
  ]
    .filter(Boolean)
    .join(" ");
}
