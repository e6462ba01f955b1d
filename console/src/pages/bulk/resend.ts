// Sends copies of messages, and optionally deletes the originals.
import { onQueue } from "../../api/aws";
import { toError } from "../../api/errors";
import type { Message } from "../../api/types";
import { sentence } from "../../lib/format";
import { isFifo, type Resource } from "../../lib/resource";
import { type Draft, sendInput } from "../messages/draft";
import { actOnBatch, type Job } from "./jobs";

/** The errors that concern one message, as opposed to the queue, the caller or the cluster. */
const INVALID_MESSAGE = /^(InvalidParameterValue|InvalidMessageContents|Missing\w*Parameter)/;

export interface Copy {
  original: Message;
  draft: Draft;
  destination: Resource;
}

/** Returns null if the copy was stored, or else the reason why it is invalid. Other failures are thrown. */
async function send({ original, draft, destination }: Copy): Promise<string | null> {
  if (original.Body == null) return "The body is not valid UTF-8, so it cannot be sent through the SQS API.";
  if (draft.body === "") return "The body would be empty.";
  const trace = original.Attributes.AWSTraceHeader;
  try {
    await onQueue(destination, "SendMessage", {
      // A FIFO queue reports success for a duplicate that it discards, so only a new ID is safe.
      ...sendInput({ ...draft, deduplicationId: "" }, isFifo(destination)),
      MessageSystemAttributes: trace
        ? { AWSTraceHeader: { DataType: "String", StringValue: trace } }
        : undefined,
    });
    return null;
  } catch (cause) {
    const { code, status, message } = toError(cause);
    if (INVALID_MESSAGE.test(code) || status === 413) return sentence(message);
    throw cause;
  }
}

/** Returns null if the original was deleted, or else a sentence that says why not. */
async function remove(queue: Resource, original: Message, signal: AbortSignal): Promise<string | null> {
  let problem: string | null = "The node did not report a result.";
  await actOnBatch(queue, "delete", [original], { include_in_flight: true }, signal, (reported) => {
    problem = reported;
  }).catch((cause) => {
    problem = sentence(toError(cause).message);
  });
  return problem;
}

/**
 * An original is deleted only after its copy has been stored. An invalid copy is skipped. Any other failure
 * ends the job, because continuing without deleting the originals would duplicate every message.
 */
export function resendJob(queue: Resource, copies: Copy[], deletesOriginals: boolean): Job {
  return async (signal, report) => {
    for (const copy of copies) {
      if (signal.aborted) return;
      const id = copy.original.MessageId;
      const invalid = await send(copy);
      if (invalid) {
        report(`Skipped and left unchanged. ${invalid}`, { id });
        continue;
      }
      const problem = deletesOriginals ? await remove(queue, copy.original, signal) : null;
      report(problem && `The copy was sent, but deleting the original failed. ${problem}`, {
        id,
        isSent: true,
      });
      if (problem) return;
    }
  };
}
