// The state of a function across all of its triggers.
import type { FunctionDetails } from "../../api/types";
import { Badge } from "../../ui/parts";
import { statusOfFunction } from "./status";

export const backlogOf = ({ triggers }: FunctionDetails) =>
  triggers.reduce((sum, { delivery }) => sum + delivery.backlog, 0);

export function oldestOf({ triggers }: FunctionDetails): number | null {
  const ages = triggers.flatMap(({ delivery }) => delivery.oldest_age_seconds ?? []);
  return ages.length ? ages.reduce((a, b) => Math.max(a, b)) : null;
}

export function FunctionStatus({ details }: { details: FunctionDetails }) {
  const status = statusOfFunction(details.triggers);
  return <Badge tone={status?.tone}>{status?.label ?? "unused"}</Badge>;
}
