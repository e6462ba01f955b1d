import type { Delivery } from "../../api/types";
import { Badge } from "../../ui/parts";
import { Moment, Prose } from "../../ui/Text";
import type { Status } from "./status";

export function StatusBadge({ status: { label, tone } }: { status: Status }) {
  return <Badge tone={tone}>{label}</Badge>;
}

/** Explains why nothing is delivered, or else shows the most recent failure. */
export function DeliveryNote({ delivery }: { delivery: Delivery }) {
  if (delivery.idle_reason)
    return (
      <small class="below">
        <Prose value={delivery.idle_reason} />
      </small>
    );
  if (!delivery.last_error) return null;
  return (
    <small class="below">
      {delivery.failing_since_ms && (
        <>
          Began failing <Moment ms={delivery.failing_since_ms} />.{" "}
        </>
      )}
      Last error <Moment ms={delivery.last_error_at_ms} />: <Prose value={delivery.last_error} />
    </small>
  );
}
