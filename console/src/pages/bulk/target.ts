// The messages that an action affects. They are fixed when the user selects them, so a confirmation can
// state an exact count, and messages that arrive later are never touched.
import type { Message } from "../../api/types";
import type { Resource } from "../../lib/resource";
import { type Filter, filterOf } from "../messages/filter";
import { fetchPage } from "../messages/useSearch";

const MESSAGES_MAX = 100_000;
const CHARACTERS_MAX = 64 * 1024 * 1024;
/** Up to this many messages are looked up one by one, which transfers no others. */
const LOOKUPS_MAX = 10;
const NO_CONTENT = { Body: "", BodyBase64: "", MessageAttributes: {}, Cause: undefined };

export interface Target {
  queue: Resource;
  filter: Filter;
  /** The number of messages in the queue, against which the progress of a search is shown. */
  depth: number;
}

export interface Matches {
  messages: Message[];
  /** Whether these are all matches, which are held without their content, rather than listed messages. */
  isAll?: boolean;
  /** Whether a limit was reached before the end of the queue. */
  isTruncated?: boolean;
  /** The number of messages that were skipped because they could not be decrypted. */
  unreadable?: number;
  /** The number of selected messages that had left the queue when their content was read. */
  missing?: number;
}

export type OnProgress = (found: number, scanned: number) => void;

export const positionsOf = (messages: Message[]) => new Set(messages.map((message) => message.Position));

async function* pages(queue: Resource, filter: Filter, signal: AbortSignal, token: string | null = null) {
  do {
    const page = await fetchPage(queue, filter, token, 1000, signal);
    token = page.next_token ?? null;
    yield { ...page, token };
  } while (token);
}

export async function collect(target: Target, signal: AbortSignal, onProgress: OnProgress): Promise<Matches> {
  const found = new Map<Message["Position"], Message>();
  let [scanned, unreadable, isTruncated] = [0, 0, false];
  for await (const page of pages(target.queue, target.filter, signal)) {
    const room = MESSAGES_MAX - found.size;
    // The confirmation shows the first message's cause.
    for (const message of page.messages.slice(0, room))
      found.set(message.Position, found.size ? { ...message, ...NO_CONTENT } : message);
    scanned += page.scanned;
    unreadable += page.unreadable?.length ?? 0;
    onProgress(found.size, scanned);
    isTruncated = page.messages.length > room;
    if (isTruncated) break;
  }
  return { messages: [...found.values()], isAll: true, isTruncated, unreadable };
}

/** Yields those of the messages that are still in the queue, in any state and with their content. */
async function* reread(target: Target, messages: Message[], signal: AbortSignal, token?: string | null) {
  const wanted = positionsOf(messages);
  for await (const page of pages(target.queue, { ...target.filter, state: "all" }, signal, token)) {
    const found = page.messages.filter((message) => wanted.delete(message.Position));
    yield { found, scanned: page.scanned, token: wanted.size ? page.token : null };
    if (wanted.size === 0) return;
  }
}

/** Reads about 64 MiB of the messages. The returned token continues with the others. */
export async function readPart(
  target: Target,
  wanted: Message[],
  signal: AbortSignal,
  onProgress: OnProgress,
  from?: string | null,
) {
  const messages: Message[] = [];
  let [scanned, characters] = [0, 0];
  for await (const page of reread(target, wanted, signal, from)) {
    messages.push(...page.found);
    characters += JSON.stringify(page.found).length;
    scanned += page.scanned;
    onProgress(messages.length, scanned);
    if (characters >= CHARACTERS_MAX) return { messages, token: page.token };
  }
  return { messages, token: null };
}

/** Returns the positions of those messages that are no longer in the queue. */
export async function findMissing(target: Target, messages: Message[], signal: AbortSignal) {
  const missing = positionsOf(messages);
  const searches =
    messages.length > LOOKUPS_MAX
      ? [reread(target, messages, signal)]
      : messages.map((it) => reread({ ...target, filter: filterOf({ id: it.MessageId }) }, [it], signal));
  for (const search of searches)
    for await (const { found } of search) for (const message of found) missing.delete(message.Position);
  return missing;
}
