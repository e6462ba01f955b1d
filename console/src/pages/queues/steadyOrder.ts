import { useRef } from "preact/hooks";
import type { QueueSummary } from "../../api/types";
import { arnOf } from "../../lib/resource";

/**
 * Keeps rows in place while the pointer or the focus is on them, so that a click never lands on another
 * queue. Their figures still change. Returns the rows, and the properties for the element around them.
 */
export function useSteadyOrder(rows: QueueSummary[], view: string) {
  const ref = useRef<HTMLDivElement>(null);
  const shown = useRef({ rows, view });
  const isHeld =
    shown.current.view === view &&
    ref.current?.querySelector("tbody:hover, tbody:focus-within") &&
    matchMedia("(hover: hover)").matches;
  const latest = new Map(rows.map((row) => [arnOf("sqs", row), row]));
  shown.current = {
    view,
    rows: isHeld ? shown.current.rows.map((row) => latest.get(arnOf("sqs", row)) ?? row) : rows,
  };
  return [shown.current.rows, { ref }] as const;
}
