// Chooses deduplication IDs, so that repeating a send whose response was lost stores one message.
import { toError } from "../../api/errors";
import { isFifo, type Resource } from "../../lib/resource";

const UNCONFIRMED_MAX = 16;
/** The IDs of the messages that may have been sent. They outlive the dialog that sent them. */
const unconfirmed = new Map<string, string>();

/** `crypto.randomUUID` is missing on plain HTTP. */
function randomId(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) =>
    byte.toString(16).padStart(2, "0"),
  ).join("");
}

/** Calls `send` with a new ID, or with the previous one if the same `message` may have been sent. */
export async function withOwnId<T>(message: unknown, send: (id: string) => Promise<T>): Promise<T> {
  const key = JSON.stringify(message);
  const id = unconfirmed.get(key) ?? randomId();
  try {
    const reply = await send(id);
    unconfirmed.delete(key);
    return reply;
  } catch (cause) {
    if (toError(cause).isUncertain) unconfirmed.set(key, id);
    for (const old of [...unconfirmed.keys()].slice(0, -UNCONFIRMED_MAX)) unconfirmed.delete(old);
    throw cause;
  }
}

/**
 * Sends or publishes a new message. Without an ID from the user, a FIFO queue or topic deduplicates it by
 * its content if it can. Trying that first needs no permission to read the setting.
 */
export async function sendNew<T>(
  target: Resource,
  draft: { deduplicationId: string },
  send: (id?: string) => Promise<T>,
): Promise<{ reply: T; caveat?: string }> {
  if (!isFifo(target)) return { reply: await send() };
  // The response does not reveal whether the message was discarded as a duplicate.
  const part = draft.deduplicationId ? "deduplication ID" : "body";
  const caveat = `The message was accepted. It counts as a duplicate only if its ${part} had been used in the last five minutes.`;
  try {
    return { reply: await send(draft.deduplicationId || undefined), caveat };
  } catch (cause) {
    if (!toError(cause).message.includes("ContentBasedDeduplication")) throw cause;
    return { reply: await withOwnId([target, draft], send) };
  }
}

/** Tells the user what to do after a send whose outcome is unknown. */
export function mayHaveBeenSent(target: Resource): string {
  return isFifo(target)
    ? "It may have been sent. Repeating it unchanged within five minutes does not create a duplicate."
    : "It may have been sent. Repeating it can create a duplicate, so check the destination first.";
}
