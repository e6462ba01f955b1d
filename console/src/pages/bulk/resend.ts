// Sends copies of messages, and optionally deletes the originals.
import { onQueue } from "../../api/aws";
import { toError } from "../../api/errors";
import type { Message } from "../../api/types";
import { sentence } from "../../lib/format";
import { isFifo, type Resource } from "../../lib/resource";
import { mayHaveBeenSent, withOwnId } from "../messages/deduplication";
import { type Draft, sendInput } from "../messages/draft";
import { actOnBatch, type Job } from "./jobs";
import { findMissing, type Target } from "./target";

/** The errors that concern one message, as opposed to the queue, the caller or the cluster. */
const INVALID_MESSAGE = /^(InvalidParameterValue|InvalidMessageContents|Missing\w*Parameter)/;
const RECHECK_MS = 2000;

export interface Copy {
  original: Message;
  draft: Draft;
  destination: Resource;
}

export async function sendCopy({ original, draft, destination }: Copy): Promise<void> {
  const trace = original.Attributes.AWSTraceHeader;
  // A FIFO queue reports success for a duplicate that it discards, so a copy needs an ID of its own.
  await withOwnId([original.Position, destination, draft], (id) =>
    onQueue(destination, "SendMessage", {
      ...sendInput(draft),
      MessageDeduplicationId: isFifo(destination) ? id : undefined,
      MessageSystemAttributes: trace
        ? { AWSTraceHeader: { DataType: "String", StringValue: trace } }
        : undefined,
    }),
  );
}

/** Returns null if the copy was stored, or else the reason why it is invalid. Other failures are thrown. */
async function sendIfValid(copy: Copy): Promise<string | null> {
  if (copy.original.Body == null)
    return "The body is not valid UTF-8, so it cannot be sent through the SQS API.";
  if (copy.draft.body === "") return "The body would be empty.";
  try {
    await sendCopy(copy);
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

/** Returns a function that repeats the form's check of the originals, for at most a fifth of the time. */
function watchOriginals(target: Target, copies: Copy[], signal: AbortSignal) {
  let missing = new Set<Message["Position"]>();
  let dueMs = Date.now() + RECHECK_MS;
  return async (index: number) => {
    const startMs = Date.now();
    if (startMs >= dueMs) {
      const originals = copies.slice(index).map((copy) => copy.original);
      missing = await findMissing(target, originals, signal);
      dueMs = Date.now() + Math.max(RECHECK_MS, 4 * (Date.now() - startMs));
    }
    return missing.has(copies[index]?.original.Position);
  };
}

/**
 * An original is deleted only after its copy has been stored. An invalid copy is skipped. Any other failure
 * ends the job, because continuing without deleting the originals would duplicate every message.
 * `sent` holds the originals whose copies have been stored, and the job adds to it.
 */
export function resendJob(
  target: Target,
  copies: Copy[],
  { deletesOriginals, hasOriginals }: { deletesOriginals: boolean; hasOriginals: boolean },
  sent: Set<Message>,
): Job {
  return async (signal, report) => {
    const isMissing = watchOriginals(target, copies, signal);
    for (const [index, copy] of copies.entries()) {
      const id = copy.original.MessageId;
      if (hasOriginals && (await isMissing(index))) {
        report("Skipped, because the original has left the queue.", { id });
        continue;
      }
      if (signal.aborted) return;
      try {
        const invalid = sent.has(copy.original) ? null : await sendIfValid(copy);
        if (invalid) {
          report(`Skipped and left unchanged. ${invalid}`, { id });
          continue;
        }
      } catch (cause) {
        const { isUncertain, message } = toError(cause);
        if (!isUncertain) throw cause;
        return report(`${sentence(message)} ${mayHaveBeenSent(copy.destination)}`, { id, isUnknown: true });
      }
      sent.add(copy.original);
      const problem = deletesOriginals ? await remove(target.queue, copy.original, signal) : null;
      report(problem && `The copy was sent, but deleting the original failed. ${problem}`, {
        id,
        isSent: true,
      });
      if (problem) return;
    }
  };
}
