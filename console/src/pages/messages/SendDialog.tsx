import { useState } from "preact/hooks";
import { onQueue } from "../../api/aws";
import { isFifo, type Resource } from "../../lib/resource";
import { FormDialog } from "../../ui/Dialog";
import { Field } from "../../ui/form";
import { notify } from "../../ui/Toasts";
import { DraftFields } from "./DraftFields";
import { EMPTY_DRAFT, MAYBE_DUPLICATE, sendInput } from "./draft";
import { reloadMessages } from "./useSearch";

export function SendDialog({ queue }: { queue: Resource }) {
  const [draft, setDraft] = useState(EMPTY_DRAFT);
  const [delay, setDelay] = useState("");
  const send = async () => {
    const input = { ...sendInput(draft, isFifo(queue)), DelaySeconds: delay ? Number(delay) : undefined };
    const { MessageId } = await onQueue<{ MessageId: string }>(queue, "SendMessage", input);
    notify(draft.deduplicationId ? MAYBE_DUPLICATE : `Sent the message ${MessageId}.`);
    reloadMessages();
  };
  return (
    <FormDialog title={`Send a message to ${queue.name}`} submit="Send" isWide onSubmit={send}>
      <DraftFields draft={draft} isFifo={isFifo(queue)} onChange={setDraft} />
      {!isFifo(queue) && (
        <div class="fields">
          <Field
            label="Delay (seconds)"
            placeholder="The queue's delay"
            range={[0, 900]}
            value={delay}
            onChange={setDelay}
          />
        </div>
      )}
    </FormDialog>
  );
}
