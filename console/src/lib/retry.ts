import { toError } from "../api/errors";

export const ATTEMPTS_MAX = 30;
const PAUSE_MS = 1000;

export function pause(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
}

/** Repeats an idempotent request during a failover, or while the node is busy with other peeks. */
export async function retrying<T>(
  request: () => Promise<T>,
  signal: AbortSignal,
  attempts = ATTEMPTS_MAX,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await request();
    } catch (cause) {
      if (signal.aborted || attempt >= attempts || !toError(cause).isTemporary) throw cause;
      await pause();
      if (signal.aborted) throw cause;
    }
  }
}
