import { useState } from "preact/hooks";
import { admin } from "../../api/admin";
import { ONCE, usePoll } from "../../lib/poll";
import type { Resource } from "../../lib/resource";
import { Dialog, DialogForm, Pending } from "../../ui/Dialog";
import { Field, useForm } from "../../ui/form";
import { notify } from "../../ui/Toasts";
import { type Controls, changesOf, fieldsOf } from "./controls";
import { saveControls } from "./save";

const POSITIVE = [1, Number.MAX_SAFE_INTEGER] as const;

function ControlsForm({ queue, controls }: { queue: Resource; controls: Controls }) {
  const [before] = useState(() => fieldsOf(controls));
  const [values, bind] = useForm(before);
  const save = async () => {
    await saveControls(queue, changesOf(before, values));
    notify(`Saved the delivery controls of ${queue.name}.`);
  };
  return (
    <DialogForm submit="Save" onSubmit={save}>
      <fieldset class="control">
        <legend>Retry delay</legend>
        <small>
          A message that is returned or times out waits before its next delivery, and each wait is longer by
          the factor. Enter times such as 5s, 10m or 2h.
        </small>
        <div class="fields">
          <Field
            label="First delay"
            placeholder="Off"
            required={!before.min && Boolean(values.max || values.factor)}
            {...bind("min")}
          />
          <Field label="Longest delay" placeholder="15m" {...bind("max")} />
          <Field label="Factor" placeholder="2" range={POSITIVE} {...bind("factor")} />
        </div>
      </fieldset>
      <fieldset class="control">
        <legend>Rate limit</legend>
        <small>The limit applies to the deliveries to all consumers together.</small>
        <div class="fields">
          <Field
            label="Maximum rate"
            placeholder="Off"
            range={POSITIVE}
            required={!before.rate && Boolean(values.burst)}
            {...bind("rate")}
          />
          <Field
            label="Per"
            options={[
              ["s", "Second"],
              ["m", "Minute"],
              ["h", "Hour"],
            ]}
            {...bind("unit")}
          />
          <Field label="Burst" placeholder="Auto" range={POSITIVE} {...bind("burst")} />
        </div>
      </fieldset>
      <div class="fields">
        <Field
          label="Maximum in flight"
          placeholder="Off"
          hint="Receives return nothing at this limit."
          range={[1, 120_000]}
          {...bind("inFlight")}
        />
        <Field
          label="Maximum messages"
          placeholder="Off"
          hint="Sends are throttled at this limit."
          range={POSITIVE}
          {...bind("messages")}
        />
      </div>
    </DialogForm>
  );
}

/** Edits a queue's retry delay and limits. An empty field turns its control off. */
export function ControlsDialog({ queue }: { queue: Resource }) {
  const { data, error } = usePoll((signal) => admin.queue(queue, signal), ONCE);
  return (
    <Dialog title={`Delivery controls of ${queue.name}`}>
      {data ? <ControlsForm queue={queue} controls={data.controls ?? {}} /> : <Pending error={error} />}
    </Dialog>
  );
}
