// The dialogs that change a queue's attributes.
import { useState } from "preact/hooks";
import { onQueue } from "../../api/aws";
import { formatJson, isJson } from "../../lib/json";
import { isFifo, type Resource } from "../../lib/resource";
import { FormDialog } from "../../ui/Dialog";
import { Field, useForm } from "../../ui/form";
import { notify } from "../../ui/Toasts";
import { QueueField } from "../queues/QueueField";
import {
  type Attributes,
  changed,
  NUMERIC_ATTRIBUTES,
  parseRedrivePolicy,
  redrivePolicy,
} from "./attributes";

export interface Props {
  queue: Resource;
  attributes: Attributes;
}

async function save(queue: Resource, Attributes: Attributes): Promise<void> {
  if (Object.keys(Attributes).length === 0) return;
  await onQueue(queue, "SetQueueAttributes", { Attributes });
  notify(`Saved the settings of ${queue.name}.`);
}

export function AttributesDialog({ queue, attributes }: Props) {
  const [values, bind] = useForm(attributes);
  const field = (name: string) => ({ ...bind(name), value: values[name] ?? "" });
  return (
    <FormDialog
      title="Edit the attributes"
      submit="Save"
      onSubmit={() => save(queue, changed(attributes, values))}
    >
      <div class="fields">
        {NUMERIC_ATTRIBUTES.map(({ name, label, range }) => (
          <Field key={name} label={label} range={range} required {...field(name)} />
        ))}
        <Field label="KMS key" placeholder="None" {...field("KmsMasterKeyId")} />
        {isFifo(queue) && (
          <>
            <Field
              label="Content-based deduplication"
              options={[
                ["false", "Off"],
                ["true", "On"],
              ]}
              {...field("ContentBasedDeduplication")}
            />
            <Field
              label="Deduplication scope"
              options={[
                ["queue", "Queue"],
                ["messageGroup", "Message group"],
              ]}
              {...field("DeduplicationScope")}
            />
            <Field
              label="Throughput limit"
              options={[
                ["perQueue", "Per queue"],
                ["perMessageGroupId", "Per message group"],
              ]}
              {...field("FifoThroughputLimit")}
            />
          </>
        )}
      </div>
      <p class="muted">
        If you shorten the retention period, messages that are older than the new period are deleted.
      </p>
    </FormDialog>
  );
}

export function RedrivePolicyDialog({ queue, attributes }: Props) {
  const [values, bind] = useForm(parseRedrivePolicy(attributes.RedrivePolicy));
  return (
    <FormDialog
      title="Edit the redrive policy"
      submit="Save"
      onSubmit={() => save(queue, { RedrivePolicy: redrivePolicy(values.target, values.receives, queue) })}
    >
      <QueueField
        label="Dead-letter queue"
        placeholder="None"
        hint="Leave this empty to remove the redrive policy."
        scope={queue}
        {...bind("target")}
      />
      <Field
        label="Maximum receives"
        hint="A message is dead-lettered after it has been received this many times."
        range={[1, 1000]}
        required
        {...bind("receives")}
      />
    </FormDialog>
  );
}

function hasStatement(policy: string): boolean {
  return [JSON.parse(policy)?.Statement ?? []].flat().length > 0;
}

export function DocumentDialog({ queue, attributes, name, label }: Props & { name: string; label: string }) {
  const [text, setText] = useState(() => formatJson(attributes[name] ?? ""));
  const submit = async () => {
    if (text.trim() && !isJson(text)) throw new Error("The policy is not valid JSON.");
    if (name === "Policy" && text.trim() && !hasStatement(text))
      throw new Error(
        "The policy has no `Statement`, so it would have no effect. Add one, or leave the field empty to remove the policy.",
      );
    await save(queue, { [name]: text.trim() });
  };
  return (
    <FormDialog title={`Edit the ${label.toLowerCase()}`} submit="Save" isWide onSubmit={submit}>
      <Field
        label="Policy (JSON)"
        rows={16}
        hint="Leave this empty to remove the policy."
        value={text}
        onChange={setText}
      />
    </FormDialog>
  );
}
