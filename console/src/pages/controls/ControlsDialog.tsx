import type { Resource } from "../../lib/resource";
import { DialogForm } from "../../ui/Dialog";
import { Editor, type Guard } from "../../ui/Editor";
import { Field, useForm } from "../../ui/form";
import { notify } from "../../ui/Toasts";
import { type Controls, changesOf, checkDelays, fieldsOf, TAG_PREFIX } from "./controls";
import { loadControls, saveControls } from "./save";

const RATES = [1, 1_000_000] as const;

function ControlsForm({
  queue,
  controls,
  guard,
}: {
  queue: Resource;
  controls: Controls;
  guard: Guard<Controls>;
}) {
  const before = fieldsOf(controls);
  const [values, bind] = useForm(before);
  const save = async () => {
    checkDelays(values);
    const changes = changesOf(before, values);
    await guard((it) => Object.keys(changes).map((name) => it[name]));
    await saveControls(queue, changes);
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
            apiNames={[`${TAG_PREFIX}retry-delay`]}
            placeholder="Off"
            required={!before.min && Boolean(values.max || values.factor)}
            {...bind("min")}
          />
          <Field label="Longest delay" placeholder="15m" {...bind("max")} />
          <Field label="Factor" placeholder="2" range={[1, 100]} {...bind("factor")} />
        </div>
      </fieldset>
      <fieldset class="control">
        <legend>Rate limit</legend>
        <small>The limit applies to the deliveries to all consumers together.</small>
        <div class="fields">
          <Field
            label="Maximum rate"
            apiNames={[`${TAG_PREFIX}max-rate`]}
            placeholder="Off"
            range={RATES}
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
          <Field label="Burst" placeholder="Auto" range={RATES} {...bind("burst")} />
        </div>
      </fieldset>
      <div class="fields">
        <Field
          label="Maximum in flight"
          apiNames={[`${TAG_PREFIX}max-in-flight`]}
          placeholder="Off"
          hint="Receives return nothing at this limit."
          range={[1, 120_000]}
          {...bind("inFlight")}
        />
        <Field
          label="Maximum messages"
          apiNames={[`${TAG_PREFIX}max-messages`]}
          placeholder="Off"
          hint="Sends are throttled at this limit."
          range={[1, 2 ** 32 - 1]}
          {...bind("messages")}
        />
      </div>
    </DialogForm>
  );
}

/** Edits a queue's retry delay and limits. An empty field turns its control off. */
export function ControlsDialog({ queue }: { queue: Resource }) {
  return (
    <Editor title={`Delivery controls of ${queue.name}`} load={(signal) => loadControls(queue, signal)}>
      {(controls, guard) => <ControlsForm queue={queue} controls={controls} guard={guard} />}
    </Editor>
  );
}
