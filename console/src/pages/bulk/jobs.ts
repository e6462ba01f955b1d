// Carries out an action on a list of messages, one request at a time.
import { admin, type MessageAction } from "../../api/admin";
import { toError } from "../../api/errors";
import type { Message, MessageResult } from "../../api/types";
import type { Resource } from "../../lib/resource";
import { ATTEMPTS_MAX, pause, retrying } from "../../lib/retry";

const POSITIONS_MAX = 100;
const UNCONFIRMED = "The node did not confirm the result. It is safe to repeat the action.";

/** Records the result for one message: null if it succeeded, or else a sentence that says why not. */
export type Report = (problem: string | null, details?: Details) => void;
interface Details {
  /** The ID by which the message is named next to the problem. */
  id?: string;
  /** Whether the copy was sent, so that the problem concerns only the deletion of the original. */
  isSent?: boolean;
  /** Whether the action may have taken effect nevertheless. */
  isUnknown?: boolean;
}
/** A job stops between requests when the signal is aborted, so that its count stays accurate. */
export type Job = (signal: AbortSignal, report: Report) => Promise<void>;

interface Options {
  include_in_flight?: boolean;
  destination?: string;
}

/** Positions identify messages for ever, so repeating a request cannot act on a message twice. */
export async function actOnBatch(
  queue: Resource,
  action: MessageAction,
  batch: Message[],
  options: Options,
  signal: AbortSignal,
  report: Report,
) {
  let positions = batch.map((message) => message.Position);
  // The positions for which an attempt may have taken effect without a confirmation.
  const unconfirmed = new Set<Message["Position"]>();
  const request = () =>
    admin.act(queue, action, { ...options, positions }).catch((cause) => {
      if (toError(cause).isUncertain) for (const position of positions) unconfirmed.add(position);
      throw cause;
    });
  const repeated = action === "release" ? "not-in-flight" : "not-found";
  const isDone = ({ outcome, position }: MessageResult) =>
    outcome === "done" || (outcome === repeated && unconfirmed.has(position));

  for (let attempt = 1; positions.length > 0; attempt++) {
    const { results } = await retrying(request, signal).catch((cause) => {
      for (const position of positions)
        if (unconfirmed.has(position)) report(UNCONFIRMED, { isUnknown: true });
      throw cause;
    });
    const isLast = attempt >= ATTEMPTS_MAX || signal.aborted;
    // The rest of a FIFO group cannot proceed until the message before it has been settled.
    const hasRetry = !isLast && results.some(({ outcome }) => outcome === "retry");
    const isOpen = ({ outcome }: MessageResult) =>
      hasRetry && (outcome === "retry" || outcome === "not-first-in-group");
    for (const result of results) {
      if (result.outcome === "retry") unconfirmed.add(result.position);
      if (isOpen(result)) continue;
      report(isDone(result) ? null : (result.reason ?? result.outcome), {
        isUnknown: result.outcome === "retry",
      });
    }
    positions = results.filter(isOpen).map(({ position }) => position);
    if (hasRetry) await pause();
  }
}

export function actionJob(
  queue: Resource,
  action: MessageAction,
  messages: Message[],
  options: Options,
): Job {
  return async (signal, report) => {
    for (let start = 0; start < messages.length && !signal.aborted; start += POSITIONS_MAX) {
      await actOnBatch(queue, action, messages.slice(start, start + POSITIONS_MAX), options, signal, report);
    }
  };
}
