// Counts a queue's dead letters by cause. Like a search, this is a peek, so it never runs on a timer.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { admin } from "../../api/admin";
import { type ApiError, toError } from "../../api/errors";
import type { CauseGroup } from "../../api/types";
import type { Resource } from "../../lib/resource";
import { retrying } from "../../lib/retry";
import { SLICE_MS, useReloads } from "../messages/useSearch";
import { addGroups } from "./groups";

/** A scan stops after this many messages, until the user asks for more. */
const SCANNED_MAX = 100_000;

export interface Scan {
  groups: CauseGroup[];
  scanned: number;
  startedAtMs: number;
  unreadable: number;
  token: string | null;
  isComplete: boolean;
  isRunning: boolean;
  error?: ApiError;
}

const START: Scan = {
  groups: [],
  scanned: 0,
  startedAtMs: 0,
  unreadable: 0,
  token: null,
  isComplete: false,
  isRunning: true,
};

export function useCauses(queue: Resource) {
  const [scan, setScan] = useState(START);
  const controller = useRef(new AbortController());
  const run = async (from: Scan) => {
    controller.current.abort();
    controller.current = new AbortController();
    const { signal } = controller.current;
    let state: Scan = { ...from, isRunning: true, error: undefined };
    setScan(state);
    try {
      while (state.isRunning) {
        const query = { token: state.token, time_limit_ms: SLICE_MS };
        const page = await retrying(() => admin.causes(queue, signal, query), signal, 4);
        if (signal.aborted) return;
        const scanned = state.scanned + page.scanned;
        state = {
          startedAtMs: state.startedAtMs,
          groups: addGroups(state.groups, page.causes),
          scanned,
          unreadable: state.unreadable + page.unreadable,
          token: page.next_token ?? null,
          isComplete: !page.next_token,
          isRunning: Boolean(page.next_token) && scanned < from.scanned + SCANNED_MAX,
        };
        setScan(state);
      }
    } catch (cause) {
      if (!signal.aborted) setScan({ ...state, isRunning: false, error: toError(cause) });
    }
  };
  const stop = () => {
    controller.current.abort();
    setScan((state) => ({ ...state, isRunning: false }));
  };
  useLayoutEffect(() => {
    void run({ ...START, startedAtMs: Date.now() });
    return () => controller.current.abort();
  }, [useReloads()]);
  return { scan, stop, more: () => run(scan) };
}
