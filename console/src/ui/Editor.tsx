// A dialog that edits a stored value without overwriting a change that someone else has made.
import { type ComponentChildren, Fragment } from "preact";
import { useState } from "preact/hooks";
import { toError } from "../api/errors";
import { sentence } from "../lib/format";
import { ONCE, usePoll } from "../lib/poll";
import { Button } from "./Button";
import { Dialog, Pending } from "./Dialog";

/** Call this just before saving. It returns the current value, or throws if `part` of it has changed. */
export type Guard<T> = (part: (value: T) => unknown) => Promise<T>;

interface Props<T> {
  title: string;
  isWide?: boolean;
  load: (signal?: AbortSignal) => Promise<T>;
  children: (loaded: T, guard: Guard<T>) => ComponentChildren;
}

function Editing<T>({ first, load, children }: Pick<Props<T>, "load" | "children"> & { first: T }) {
  // The form keeps the value that it started with, even if the page is refreshed.
  const [{ loaded, attempt }, setStart] = useState({ loaded: first, attempt: 0 });
  const [conflict, setConflict] = useState<{ current: T }>();
  const guard: Guard<T> = async (part) => {
    const current = await load().catch((cause) => {
      throw new Error(`Nothing was saved. ${sentence(toError(cause).message)}`);
    });
    if (JSON.stringify(part(current)) === JSON.stringify(part(loaded))) return current;
    setConflict({ current });
    throw new Error(
      "Nothing was saved, because this setting has been changed since you opened the form. Load the current value, which replaces your edit, and try again.",
    );
  };
  const restart = (current: T) => {
    setStart({ loaded: current, attempt: attempt + 1 });
    setConflict(undefined);
  };
  return (
    <Fragment key={attempt}>
      {children(loaded, guard)}
      {conflict && (
        <div class="dialog-footer">
          <Button icon="refresh" onClick={() => restart(conflict.current)}>
            Load the current value
          </Button>
        </div>
      )}
    </Fragment>
  );
}

export function Editor<T>({ title, isWide, load, children }: Props<T>) {
  const [first, setFirst] = useState<T>();
  const { error } = usePoll(async (signal) => first ?? setFirst(await load(signal)), ONCE);
  return (
    <Dialog title={title} isWide={isWide}>
      {first === undefined ? (
        <Pending error={error} />
      ) : (
        <Editing first={first} load={load}>
          {children}
        </Editing>
      )}
    </Dialog>
  );
}
