import { useState } from "preact/hooks";
import { onQueue } from "../../api/aws";
import { isFifo, type Resource } from "../../lib/resource";
import { FormDialog } from "../../ui/Dialog";
import { Field } from "../../ui/form";
import { notify } from "../../ui/Toasts";
import { DraftFields } from "./DraftFields";
import { mayHaveBeenSent, sendNew } from "./deduplication";
import { EMPTY_DRAFT, sendInput } from "./draft";
import { reloadMessages } from "./useSearch";

/** A FIFO queue answers a duplicate with the ID of the first message. */
let previousId = "";

export function SendDialog({ queue }: { queue: Resource }) {
  const [draft, setDraft] = useState(EMPTY_DRAFT);
  const [delay, setDelay] = useState("");
  const send = async () => {
    const input = { ...sendInput(draft), DelaySeconds: delay ? Number(delay) : undefined };
    const { reply, caveat } = await sendNew(queue, draft, (id) =>
      onQueue<{ MessageId: string }>(queue, "SendMessage", { ...input, MessageDeduplicationId: id }),
    ).finally(reloadMessages);
    const id = reply.MessageId;
    if (id === previousId) notify(`The queue discarded the message as a duplicate of ${id}.`);
    else notify(caveat ?? `Sent the message ${id}.`);
    previousId = id;
  };
  return (
    <FormDialog
      title={`Send a message to ${queue.name}`}
      submit="Send"
      isWide
      ifUncertain={mayHaveBeenSent(queue)}
      onSubmit={send}
    >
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
