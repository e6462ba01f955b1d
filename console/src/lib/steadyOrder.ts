import { useRef } from "preact/hooks";

/** A pointer that has rested for this long is not about to click. */
const HOLD_MS = 3000;

/**
 * Keeps rows in place while the pointer moves over them or one has the keyboard focus, so that a click
 * never lands on another row. Their figures still change. Returns the rows, and the properties for the
 * element around them.
 */
export function useSteadyOrder<T>(rows: T[], view: string, keyOf: (row: T) => string) {
  const ref = useRef<HTMLDivElement>(null);
  const movedAtMs = useRef(0);
  const shown = useRef({ rows, view });
  const isInUse =
    Date.now() - movedAtMs.current < HOLD_MS || ref.current?.querySelector("tbody :focus-visible");
  const latest = new Map(rows.map((row) => [keyOf(row), row]));
  const held = shown.current.rows.map((row) => latest.get(keyOf(row)) ?? row);
  shown.current = { view, rows: isInUse && shown.current.view === view ? held : rows };
  const onPointerMove = () => {
    movedAtMs.current = Date.now();
  };
  return [shown.current.rows, { ref, onPointerMove }] as const;
}
