import { useMemo, useState } from "preact/hooks";
import type { Message } from "../../api/types";
import { plural } from "../../lib/format";
import { isFifo, parseArn, resolveQueue } from "../../lib/resource";
import { restoreLineEndings } from "../../lib/text";
import { DialogForm } from "../../ui/Dialog";
import { Check, Field, useForm } from "../../ui/form";
import { DraftFields } from "../messages/DraftFields";
import { attributesOf, type Draft, draftOf, EMPTY_DRAFT } from "../messages/draft";
import { QueueField } from "../queues/QueueField";
import type { FormProps } from "./BulkDialog";
import { resendJob } from "./resend";

/** One message is edited directly. Several are edited by replacing text in their bodies. */
export function ResendForm({ queue, messages, scope, start }: FormProps) {
  const single = messages.length === 1 && messages[0]?.Body != null ? messages[0] : undefined;
  const [draft, setDraft] = useState(() => (single ? draftOf(single) : EMPTY_DRAFT));
  const [values, bind] = useForm({ find: "", replacement: "", destination: "", deletesOriginals: false });
  const { find, replacement, deletesOriginals } = values;
  const affected = useMemo(
    () => (find ? messages.filter((message) => message.Body?.includes(find)).length : 0),
    [messages, find],
  );
  const sourceOf = ({ Attributes: { DeadLetterQueueSourceArn: source } }: Message) =>
    source ? parseArn(source) : queue;
  const destinationOf = (message: Message) =>
    values.destination.trim() ? resolveQueue(values.destination, queue) : sourceOf(message);
  const edit = (message: Message): Draft => {
    if (single) return { ...draft, body: restoreLineEndings(single.Body ?? "", draft.body) };
    const original = draftOf(message);
    return find ? { ...original, body: original.body.split(find).join(replacement) } : original;
  };
  const submit = async () => {
    // Repeated attribute names are reported while the user can still correct them.
    attributesOf(draft);
    const copies = messages.map((original) => ({
      original,
      draft: edit(original),
      destination: destinationOf(original),
    }));
    return start(resendJob(queue, copies, deletesOriginals), "Resent", { deletesOriginals });
  };
  const defaults = useMemo(
    () => [
      ...new Set(
        messages.map(
          (message) => parseArn(message.Attributes.DeadLetterQueueSourceArn ?? "").name || queue.name,
        ),
      ),
    ],
    [messages, queue],
  );
  const isUnchanged = single && edit(single).body === single.Body;
  return (
    <DialogForm
      submit={`Resend ${plural(messages.length, "message")}`}
      confirmName={deletesOriginals ? queue.name : undefined}
      onSubmit={submit}
    >
      {scope}
      {single ? (
        <DraftFields
          draft={draft}
          isFifo={isFifo(destinationOf(single))}
          isCopy
          bodyHint={
            isUnchanged
              ? "The body is unchanged, so it is resent byte for byte."
              : "The body has been edited."
          }
          onChange={setDraft}
        />
      ) : (
        <div class="fields">
          <Field
            label="Find in each body"
            hint={
              find
                ? `The text occurs in ${plural(affected, "message")}.`
                : "Leave this empty to resend the bodies byte for byte."
            }
            {...bind("find")}
          />
          <Field label="Replace with" {...bind("replacement")} />
        </div>
      )}
      <QueueField
        label="Destination"
        placeholder={defaults.slice(0, 3).join(", ")}
        hint="By default, a dead letter goes to its source queue, and any other message to this queue."
        scope={queue}
        {...bind("destination")}
      />
      <Check
        label="Delete the originals"
        hint="Each one is deleted after its copy has been sent, even if it is in flight."
        {...bind("deletesOriginals")}
      />
    </DialogForm>
  );
}
