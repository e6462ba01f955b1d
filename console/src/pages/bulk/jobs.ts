// Carries out an action on a list of messages, one request at a time.
import { admin, type MessageAction } from "../../api/admin";
import { onQueue } from "../../api/aws";
import type { Message, MessageResult } from "../../api/types";
import { isFifo, type Resource } from "../../lib/resource";
import { ATTEMPTS_MAX, pause, retrying } from "../../lib/retry";
import { type Draft, sendInput } from "../messages/draft";

const POSITIONS_MAX = 100;

/** Records the result for one message: null if it succeeded, or else a sentence that says why not. */
export type Report = (problem: string | null) => void;
/** A job stops between requests when the signal is aborted, so that its count stays accurate. */
export type Job = (signal: AbortSignal, report: Report) => Promise<void>;

interface Options {
  include_in_flight?: boolean;
  destination?: string;
}

/** Positions identify messages for ever, so repeating a request cannot act on a message twice. */
async function actOnBatch(
  queue: Resource,
  action: MessageAction,
  batch: Message[],
  options: Options,
  signal: AbortSignal,
  report: Report,
) {
  let positions = batch.map((message) => message.Position);
  for (let attempt = 1; positions.length > 0; attempt++) {
    const { results } = await retrying(() => admin.act(queue, action, { ...options, positions }), signal);
    const isLast = attempt >= ATTEMPTS_MAX || signal.aborted;
    // The rest of a FIFO group cannot proceed until the message before it has been settled.
    const hasRetry = !isLast && results.some(({ outcome }) => outcome === "retry");
    const isOpen = ({ outcome }: MessageResult) =>
      hasRetry && (outcome === "retry" || outcome === "not-first-in-group");
    for (const result of results)
      if (!isOpen(result)) report(result.outcome === "done" ? null : (result.reason ?? result.outcome));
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

export interface Copy {
  original: Message;
  draft: Draft;
  destination: Resource;
}

/** An original is deleted only after its copy has been sent. A failed send is not repeated, and it ends the job. */
export function resendJob(queue: Resource, copies: Copy[], deletesOriginals: boolean): Job {
  return async (signal, report) => {
    for (const { original, draft, destination } of copies) {
      if (signal.aborted) return;
      if (original.Body == null) {
        report("The body is not valid UTF-8, so it cannot be sent through the SQS API.");
        continue;
      }
      const trace = original.Attributes.AWSTraceHeader;
      await onQueue(destination, "SendMessage", {
        ...sendInput(draft, isFifo(destination)),
        MessageSystemAttributes: trace
          ? { AWSTraceHeader: { DataType: "String", StringValue: trace } }
          : undefined,
      });
      const reportDeletion: Report = (problem) =>
        report(problem && `The copy was sent, but the original was not deleted. ${problem}`);
      if (!deletesOriginals) report(null);
      else {
        await actOnBatch(
          queue,
          "delete",
          [original],
          { include_in_flight: true },
          signal,
          reportDeletion,
        ).catch((cause) => {
          reportDeletion("The request failed.");
          throw cause;
        });
      }
    }
  };
}
