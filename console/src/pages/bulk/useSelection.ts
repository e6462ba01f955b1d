import { useLayoutEffect, useState } from "preact/hooks";
import type { Message } from "../../api/types";
import { collect, type Matches, type Target } from "./target";

interface State {
  matches: Matches;
  /** The number of matches so far, while all of them are being selected. */
  found?: number;
  error?: unknown;
}

const EMPTY: State = { matches: { messages: [] } };

export type Selection = ReturnType<typeof useSelection>;

/** A selection belongs to one search, which `key` identifies. */
export function useSelection(target: Target, key: string) {
  const [stored, setStored] = useState({ key, ...EMPTY });
  const set = (state: Partial<State>) => setStored({ key, ...EMPTY, ...state });
  const state: State = stored.key === key ? stored : EMPTY;
  const isCollecting = state.found !== undefined;
  useLayoutEffect(() => set({}), [key]);
  useLayoutEffect(() => {
    if (!isCollecting) return;
    const controller = new AbortController();
    const update = (next: Partial<State>) => controller.signal.aborted || set(next);
    collect(target, controller.signal, (found) => update({ found })).then(
      (matches) => update({ matches }),
      (error) => update({ error }),
    );
    return () => controller.abort();
  }, [isCollecting]);
  return {
    ...state,
    select: (messages: Message[]) => set({ matches: { messages } }),
    selectAll: () => set({ found: 0 }),
  };
}
