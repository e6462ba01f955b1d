// The confirmations for deleting, releasing and redriving messages.
import { useMemo, useState } from "preact/hooks";
import { admin } from "../../api/admin";
import type { Message } from "../../api/types";
import { count, plural } from "../../lib/format";
import { ONCE, usePoll } from "../../lib/poll";
import { arnOf, isFifo, resolveQueue } from "../../lib/resource";
import { DialogForm } from "../../ui/Dialog";
import { Check } from "../../ui/form";
import { Notice } from "../../ui/parts";
import { QueueField } from "../queues/QueueField";
import type { BulkAction, FormProps } from "./BulkDialog";
import { checkRedrive, sourceOf } from "./destination";
import { splitByExport } from "./exported";
import { actionJob } from "./jobs";

const FIFO_RULE = "In a FIFO queue, a message is skipped if an earlier message of its group remains.";

function useInFlightOption(messages: Message[]) {
  const inFlight = messages.filter((message) => message.State === "in-flight").length;
  // A user who chose only messages in flight, such as a poison message, evidently means to include them.
  const [include_in_flight, setIncluded] = useState(inFlight === messages.length);
  const known = inFlight
    ? `${plural(inFlight, "of these messages was", "of these messages were")} in flight when listed. `
    : "";
  const control = (
    <Check
      label="Include messages in flight"
      hint={`${known}A consumer may still be processing such a message.`}
      value={include_in_flight}
      onChange={setIncluded}
    />
  );
  return [{ include_in_flight }, control] as const;
}

function DeleteForm({ target: { queue }, messages: selected, scope, start }: FormProps) {
  const split = useMemo(() => splitByExport(selected), [selected]);
  const [includesOthers, setIncludesOthers] = useState(false);
  const messages = split && !includesOthers ? split.exported : selected;
  const [options, control] = useInFlightOption(messages);
  return (
    <DialogForm
      submit={`Delete ${plural(messages.length, "message")}`}
      confirmName={queue.name}
      onSubmit={async () =>
        start(actionJob(queue, "delete", messages, options), "Deleted", { total: messages.length })
      }
    >
      <p>Deleted messages cannot be recovered.</p>
      {scope}
      {split && (
        <Check
          label={`Also delete the ${plural(split.others.length, "message")} that you have not exported`}
          hint={`Your exports contain only ${count(split.exported.length)} of the selected messages.`}
          value={includesOthers}
          onChange={setIncludesOthers}
        />
      )}
      {control}
    </DialogForm>
  );
}

export function ReleaseForm({ target: { queue }, messages, scope, start }: FormProps) {
  const held = messages.filter((message) => message.State === "in-flight");
  const others = messages.length - held.length;
  return (
    <DialogForm
      submit={`Release ${plural(held.length, "message")}`}
      isDisabled={held.length === 0}
      onSubmit={async () => start(actionJob(queue, "release", held, {}), "Released", { total: held.length })}
    >
      <p>
        Messages in flight become visible at once, so another consumer can receive them. If a consumer is
        still working on one, it may be processed twice.
      </p>
      {scope}
      {others > 0 && (
        <Notice tone="info">
          {plural(others, "message was", "messages were")} not in flight when listed and will be left
          unchanged.
        </Notice>
      )}
    </DialogForm>
  );
}

function RedriveForm({ target: { queue }, messages, scope, start }: FormProps) {
  const [options, control] = useInFlightOption(messages);
  const [name, setName] = useState("");
  // A subscription's dead letter has no attribute that names its source.
  const links = usePoll((signal) => admin.links(queue, signal), ONCE).data;
  const hasSubscriptions = Boolean(links?.dead_letter_subscriptions?.length);
  const source = messages[0]?.Attributes.DeadLetterQueueSourceArn;
  const hasOneSource = source && messages.every((it) => it.Attributes.DeadLetterQueueSourceArn === source);
  const hasSource =
    hasSubscriptions ||
    messages.some((message) => message.Attributes.DeadLetterQueueSourceArn || message.Cause);
  const submit = async () => {
    const chosen = name.trim() ? resolveQueue(name, queue) : undefined;
    if (chosen || hasOneSource) await checkRedrive(queue, chosen ?? sourceOf(messages[0], queue));
    const destination = chosen && arnOf("sqs", chosen);
    return start(actionJob(queue, "redrive", messages, { ...options, destination }), "Redrove");
  };
  return (
    <DialogForm submit={`Redrive ${plural(messages.length, "message")}`} onSubmit={submit}>
      <p>Each message is moved out of this queue exactly once. {isFifo(queue) && FIFO_RULE}</p>
      {scope}
      <QueueField
        label="Destination"
        required={!hasSource}
        placeholder={hasSource ? (hasSubscriptions ? "The source" : "The source queue") : undefined}
        hint={
          hasSource
            ? `By default, a message returns to the ${hasSubscriptions ? "queue or subscription" : "queue"} from which it was dead-lettered.${hasSubscriptions ? " No other subscriber receives it." : ""}`
            : "These messages are not dead letters, so they need a destination."
        }
        scope={queue}
        value={name}
        onChange={setName}
      />
      {control}
    </DialogForm>
  );
}

export const DELETE: BulkAction = { title: "Delete messages", Form: DeleteForm };
export const REDRIVE: BulkAction = { title: "Redrive messages", Form: RedriveForm };
