// The state of a function across all of its triggers.
import type { FunctionDetails } from "../../api/types";
import { count } from "../../lib/format";
import { Badge } from "../../ui/parts";
import { statusOfDelivery } from "./status";

export const backlogOf = ({ triggers }: FunctionDetails) =>
  triggers.reduce((sum, { delivery }) => sum + delivery.backlog, 0);

export function oldestOf({ triggers }: FunctionDetails): number | null {
  const ages = triggers.flatMap(({ delivery }) => delivery.oldest_age_seconds ?? []);
  return ages.length ? ages.reduce((a, b) => Math.max(a, b)) : null;
}

/** The node lists the worst trigger first. */
export function FunctionStatus({ details: { triggers } }: { details: FunctionDetails }) {
  const worst = triggers.find(({ delivery }) => delivery.state !== "running") ?? triggers[0];
  if (!worst) return <Badge>unused</Badge>;
  const { label, tone } = statusOfDelivery(worst.delivery);
  const affected = triggers.filter(({ delivery }) => delivery.state === worst.delivery.state).length;
  return (
    <Badge tone={tone}>
      {affected < triggers.length && `${count(affected)} of ${count(triggers.length)} `}
      {label}
    </Badge>
  );
}
