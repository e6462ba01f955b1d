import type { QueueSummary } from "../../api/types";
import type { Polled } from "../../lib/poll";
import { Button } from "../../ui/Button";
import { openDialog } from "../../ui/Dialog";
import { Panel } from "../../ui/Panel";
import { Facts } from "../../ui/parts";
import { ControlsDialog } from "./ControlsDialog";
import { describe } from "./controls";
import { toControl } from "./save";

export function ControlsPanel({ queue, source }: { queue: QueueSummary; source: Polled<unknown> }) {
  const off = <span class="muted">Off</span>;
  const edit = (
    <Button
      icon="edit"
      needs={toControl(queue)}
      label="Edit the delivery controls"
      onClick={() => openDialog(<ControlsDialog queue={queue} />)}
    >
      Edit
    </Button>
  );
  return (
    <Panel title="Delivery controls" source={source} actions={edit}>
      <Facts items={describe(queue.controls).map(([label, value]) => [label, value || off])} />
    </Panel>
  );
}
