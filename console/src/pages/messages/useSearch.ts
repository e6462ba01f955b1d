// Pages through a search. A list is never refreshed on a timer, because a node allows few concurrent peeks.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { admin } from "../../api/admin";
import { type ApiError, toError } from "../../api/errors";
import type { Message, MessagesPage } from "../../api/types";
import type { Resource } from "../../lib/resource";
import { retrying } from "../../lib/retry";
import { Store, useStore } from "../../lib/store";
import { type Filter, queryOf } from "./filter";

const PAGE_SIZE = 50;
/** The list holds at most this many messages. Actions on all matches are not limited by it. */
export const LISTED_MAX = 1000;
export const SLICE_MS = 250;

const reloads = new Store(0);

/** Repeats the current search. Call this after the user has changed the queue's messages. */
export function reloadMessages(): void {
  reloads.set(reloads.value + 1);
}

/** Returns a number that changes whenever the messages must be read again. */
export const useReloads = () => useStore(reloads);

export interface Search {
  messages: Message[];
  unreadable: NonNullable<MessagesPage["unreadable"]>;
  scanned: number;
  startedAtMs: number;
  token: string | null;
  isComplete: boolean;
  isRunning: boolean;
  error?: ApiError;
}

const START: Search = {
  messages: [],
  unreadable: [],
  scanned: 0,
  startedAtMs: 0,
  token: null,
  isComplete: false,
  isRunning: true,
};

export function fetchPage(
  queue: Resource,
  filter: Filter,
  token: string | null,
  limit: number,
  signal: AbortSignal,
) {
  const query = { ...queryOf(filter), token, limit, time_limit_ms: SLICE_MS };
  return retrying(() => admin.messages(queue, signal, query), signal, 4);
}

export function useSearch(queue: Resource, filter: Filter) {
  const [search, setSearch] = useState(START);
  const controller = useRef(new AbortController());
  const run = async (from: Search) => {
    controller.current.abort();
    controller.current = new AbortController();
    const { signal } = controller.current;
    const wanted = from.messages.length + PAGE_SIZE;
    let state: Search = { ...from, isRunning: true, error: undefined };
    setSearch(state);
    try {
      while (state.isRunning) {
        const page = await fetchPage(queue, filter, state.token, wanted - state.messages.length, signal);
        if (signal.aborted) return;
        const messages = [...state.messages, ...page.messages];
        state = {
          startedAtMs: state.startedAtMs,
          messages,
          unreadable: [...state.unreadable, ...(page.unreadable ?? [])].slice(0, LISTED_MAX),
          scanned: state.scanned + page.scanned,
          token: page.next_token ?? null,
          isComplete: !page.next_token,
          isRunning: Boolean(page.next_token) && messages.length < wanted,
        };
        setSearch(state);
      }
    } catch (cause) {
      if (!signal.aborted) setSearch({ ...state, isRunning: false, error: toError(cause) });
    }
  };
  const stop = () => {
    controller.current.abort();
    setSearch((state) => ({ ...state, isRunning: false }));
  };
  const key = `${useReloads()} ${JSON.stringify(filter)}`;
  // The key identifies the search.
  useLayoutEffect(() => {
    void run({ ...START, startedAtMs: Date.now() });
    return () => controller.current.abort();
  }, [key]);
  return { search, key, stop, more: () => run(search) };
}
