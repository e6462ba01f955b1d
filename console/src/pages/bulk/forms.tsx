// The confirmations for deleting, releasing, redriving and exporting messages.
import { useState } from "preact/hooks";
import { admin } from "../../api/admin";
import type { Message } from "../../api/types";
import { download, exportJson } from "../../lib/export";
import { plural } from "../../lib/format";
import { ONCE, usePoll } from "../../lib/poll";
import { arnOf, isFifo, type Resource, resolveQueue } from "../../lib/resource";
import { DialogForm } from "../../ui/Dialog";
import { Check } from "../../ui/form";
import { Notice } from "../../ui/parts";
import { notify } from "../../ui/Toasts";
import { QueueField } from "../queues/QueueField";
import type { BulkAction, FormProps } from "./BulkDialog";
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

function DeleteForm({ queue, messages, scope, start }: FormProps) {
  const [options, control] = useInFlightOption(messages);
  return (
    <DialogForm
      submit={`Delete ${plural(messages.length, "message")}`}
      confirmName={queue.name}
      onSubmit={async () => start(actionJob(queue, "delete", messages, options), "Deleted")}
    >
      <p>Deleted messages cannot be recovered.</p>
      {scope}
      {control}
    </DialogForm>
  );
}

export function ReleaseForm({ queue, messages, scope, start }: FormProps) {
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

function RedriveForm({ queue, messages, scope, start }: FormProps) {
  const [options, control] = useInFlightOption(messages);
  const [name, setName] = useState("");
  // A subscription's dead letter has no attribute that names its source.
  const links = usePoll((signal) => admin.links(queue, signal), ONCE).data;
  const hasSubscriptions = Boolean(links?.dead_letter_subscriptions?.length);
  const hasSource =
    hasSubscriptions ||
    messages.some((message) => message.Attributes.DeadLetterQueueSourceArn || message.Cause);
  const destination = name.trim() ? arnOf("sqs", resolveQueue(name, queue)) : undefined;
  return (
    <DialogForm
      submit={`Redrive ${plural(messages.length, "message")}`}
      onSubmit={async () =>
        start(actionJob(queue, "redrive", messages, { ...options, destination }), "Redrove")
      }
    >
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

export function exportMessages(queue: Resource, messages: Message[]): void {
  download(`${queue.name}-messages.json`, exportJson({ Messages: messages }));
  notify(`Exported ${plural(messages.length, "message")}.`);
}

export function ExportForm({ queue, messages, scope }: FormProps) {
  return (
    <DialogForm
      submit={`Export ${plural(messages.length, "message")}`}
      onSubmit={async () => exportMessages(queue, messages)}
    >
      <p>The JSON file contains each message's body and attributes. The messages remain in the queue.</p>
      {scope}
    </DialogForm>
  );
}
