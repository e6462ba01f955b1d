import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { type ApiError, toError } from "../api/errors";
import { outage } from "../api/node";
import { Store, useStore } from "./store";

export const FAST_MS = 2000;
export const SLOW_MS = 10_000;
/** The interval of a request that is repeated only after a change or a temporary failure. */
export const ONCE = Infinity;
const DENIED_MS = 30_000;

export interface Polled<T> {
  data?: T;
  error?: ApiError;
  loadedAtMs?: number;
  /** The reason that the data may be out of date. */
  staleness?: string;
}

/** Whether the data may be out of date. Stale data must never be presented as healthy. */
export function isStale(source: Polled<unknown>): boolean {
  return Boolean(source.staleness ?? source.error);
}

const changes = new Store(0);

/** Reloads everything on the page except message lists. Call this after changing something. */
export function refreshAll(): void {
  changes.set(changes.value + 1);
}

/** A response of the admin API has the field `stale` if the node cannot confirm it. */
function unconfirmed(data: unknown): string | undefined {
  return (data as { stale?: string } | undefined)?.stale ?? undefined;
}

// Data that was loaded during an outage must not look current when the outage ends.
outage.subscribe(() => outage.value === null && refreshAll());

function delayAfter(error: ApiError | undefined, intervalMs: number): number {
  if (error?.isTemporary) return FAST_MS;
  return error?.isDenied ? Math.max(intervalMs, DENIED_MS) : intervalMs;
}

/**
 * Calls `load` repeatedly while the tab is visible, and at once when `key` changes. The previous data
 * remains until new data arrives, so a component that shows another resource needs a new Preact key.
 */
export function usePoll<T>(
  load: (signal: AbortSignal) => Promise<T>,
  interval: number | ((data: T | undefined) => number) = FAST_MS,
  key = "",
): Polled<T> {
  const [state, setState] = useState<Polled<T>>({});
  const latest = useRef({ load, interval });
  latest.current = { load, interval };

  // The key identifies the request.
  useLayoutEffect(() => {
    let controller = new AbortController();
    let timer: number | undefined;
    let isDue = false;
    const stop = () => {
      controller.abort();
      clearTimeout(timer);
    };
    const run = async () => {
      stop();
      isDue = document.hidden;
      if (isDue) return;
      controller = new AbortController();
      const { signal } = controller;
      const next: Polled<T> = await latest.current.load(signal).then(
        (data) => ({ data, loadedAtMs: Date.now() }),
        (cause) => ({ error: toError(cause) }),
      );
      if (signal.aborted) return;
      setState((previous) => (next.error?.isTemporary ? { ...previous, ...next } : next));
      const { interval } = latest.current;
      const delay = delayAfter(next.error, typeof interval === "number" ? interval : interval(next.data));
      if (delay !== ONCE) timer = window.setTimeout(run, delay);
    };
    const resume = () => isDue && run();
    const unsubscribe = changes.subscribe(run);
    document.addEventListener("visibilitychange", resume);
    void run();
    return () => {
      stop();
      unsubscribe();
      document.removeEventListener("visibilitychange", resume);
    };
  }, [key]);
  const nodeOutage = useStore(outage);
  return useMemo(
    () => ({ ...state, staleness: unconfirmed(state.data) ?? nodeOutage ?? state.error?.message }),
    [state, nodeOutage],
  );
}
