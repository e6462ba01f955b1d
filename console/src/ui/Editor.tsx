// A dialog that edits a stored value without overwriting a change that someone else has made.
import type { ComponentChildren } from "preact";
import { ONCE, usePoll } from "../lib/poll";
import { Dialog, Pending } from "./Dialog";

export type Guard<T> = (part: (value: T) => unknown) => Promise<T>;

interface Props<T> {
  title: string;
  isWide?: boolean;
  load: (signal?: AbortSignal) => Promise<T>;
  children: (loaded: T, guard: Guard<T>) => ComponentChildren;
}

export function Editor<T>({ title, isWide, load, children }: Props<T>) {
  const { data, error } = usePoll(load, ONCE);
  return (
    <Dialog title={title} isWide={isWide}>
      {data === undefined ? <Pending error={error} /> : children(data, () => load())}
    </Dialog>
  );
}
