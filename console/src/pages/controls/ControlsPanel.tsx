import type { QueueSummary } from "../../api/types";
import { Button } from "../../ui/Button";
import { openDialog } from "../../ui/Dialog";
import { Panel } from "../../ui/Panel";
import { Facts } from "../../ui/parts";
import { ControlsDialog } from "./ControlsDialog";
import { describe } from "./controls";

export function ControlsPanel({ queue }: { queue: QueueSummary }) {
  const off = <span class="muted">Off</span>;
  const edit = (
    <Button
      icon="edit"
      label="Edit the delivery controls"
      onClick={() => openDialog(<ControlsDialog queue={queue} />)}
    >
      Edit
    </Button>
  );
  return (
    <Panel title="Delivery controls" actions={edit}>
      <Facts items={describe(queue.controls).map(([label, value]) => [label, value || off])} />
    </Panel>
  );
}
