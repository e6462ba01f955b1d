// The messages that an action affects. They are fixed before the user confirms the action, so the
// confirmation can state an exact count, and messages that arrive later are never touched.
import type { Message } from "../../api/types";
import type { Resource } from "../../lib/resource";
import type { Filter } from "../messages/filter";
import { fetchPage } from "../messages/useSearch";

const MESSAGES_MAX = 100_000;
const CHARACTERS_MAX = 64 * 1024 * 1024;
const NO_CONTENT = { Body: "", BodyBase64: "", MessageAttributes: {}, Cause: undefined };

export interface Target {
  queue: Resource;
  filter: Filter;
  /** The number of messages in the queue, against which the progress of a search is shown. */
  depth: number;
  /** The selected messages, or null for all messages that match the filter. */
  messages: Message[] | null;
}

export interface Matches {
  messages: Message[];
  /** Whether a limit was reached before the end of the queue. */
  isTruncated: boolean;
  /** The number of messages that were skipped because they could not be decrypted. */
  unreadable: number;
}

export async function collect(
  target: Target,
  needsContent: boolean,
  signal: AbortSignal,
  onProgress: (found: number, scanned: number) => void,
): Promise<Matches> {
  const messages: Message[] = [];
  let token: string | null = null;
  let scanned = 0;
  let characters = 0;
  let unreadable = 0;
  do {
    const page = await fetchPage(
      target.queue,
      target.filter,
      token,
      Math.min(1000, MESSAGES_MAX - messages.length),
      signal,
    );
    for (const message of page.messages) {
      if (needsContent) characters += JSON.stringify(message).length;
      // The confirmation shows the first message's cause.
      messages.push(needsContent || messages.length === 0 ? message : { ...message, ...NO_CONTENT });
    }
    token = page.next_token ?? null;
    scanned += page.scanned;
    unreadable += page.unreadable?.length ?? 0;
    onProgress(messages.length, scanned);
  } while (token && messages.length < MESSAGES_MAX && characters < CHARACTERS_MAX);
  return { messages, isTruncated: token !== null, unreadable };
}
