// The forms that change a queue's attributes.
import { useState } from "preact/hooks";
import { admin } from "../../api/admin";
import { toError } from "../../api/errors";
import { FieldError } from "../../lib/fieldError";
import { sentence } from "../../lib/format";
import { formatJson } from "../../lib/json";
import { isFifo, type Resource, resolveQueue } from "../../lib/resource";
import { DialogForm } from "../../ui/Dialog";
import { Check, Field, useForm } from "../../ui/form";
import { QueueField } from "../queues/QueueField";
import type { FormProps } from "./AttributeEditor";
import {
  allowPolicy,
  NUMERIC_ATTRIBUTES,
  parseAllowPolicy,
  parseRedrivePolicy,
  RETENTION,
  redrivePolicy,
} from "./attributes";
import { checkRetention, prepareTarget } from "./retention";

/** The node's diagnosis follows a chain of dead-letter queues equally far. */
const CHAIN_MAX = 8;
const POLICY = "Policy (JSON)";

export function AttributesForm({ queue, attributes, save }: FormProps) {
  const [values, bind] = useForm(attributes);
  const field = (name: string) => ({ ...bind(name), value: values[name] ?? "", apiNames: [name] });
  const submit = async () => {
    await checkRetention(queue, Number(attributes[RETENTION.name]), Number(values[RETENTION.name]));
    await save(values);
  };
  return (
    <DialogForm submit="Save" onSubmit={submit}>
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
    </DialogForm>
  );
}

async function refuseLoop(queue: Resource, target: Resource): Promise<void> {
  let name: string | null | undefined = target.name;
  for (let length = 1; name && length < CHAIN_MAX; length++) {
    name = (await admin.queue({ ...target, name }, undefined).catch(() => null))?.dead_letter_queue;
    if (name === queue.name)
      throw new FieldError("Dead-letter queue", `The dead letters of ${target.name} return to this queue.`);
  }
}

export function ExtensionCheck(bound: { value: boolean; onChange: (value: boolean) => void }) {
  return (
    <Check
      label="Keep dead letters for 14 days"
      hint="Extends the dead-letter queue's retention period, if dead letters could otherwise expire on arrival."
      {...bound}
    />
  );
}

export function RedrivePolicyForm({ queue, attributes, save }: FormProps) {
  const [values, bind] = useForm({ ...parseRedrivePolicy(attributes.RedrivePolicy), mayExtend: true });
  const submit = async () => {
    const RedrivePolicy = redrivePolicy(values.target, values.receives, queue);
    if (!RedrivePolicy) return save({ RedrivePolicy });
    const target = resolveQueue(values.target, queue);
    const seconds = Number(attributes[RETENTION.name]);
    await refuseLoop(queue, target);
    await save({ RedrivePolicy }, () => prepareTarget([queue, seconds], target, values.mayExtend));
  };
  return (
    <DialogForm submit="Save" onSubmit={submit}>
      <QueueField
        label="Dead-letter queue"
        placeholder="None"
        hint="Leave this empty to remove the redrive policy."
        apiNames={["RedrivePolicy"]}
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
      {values.target && !isFifo(queue) && <ExtensionCheck {...bind("mayExtend")} />}
    </DialogForm>
  );
}

export function AllowPolicyForm({ queue, attributes, save }: FormProps) {
  const [values, bind] = useForm(parseAllowPolicy(attributes.RedriveAllowPolicy));
  return (
    <DialogForm submit="Save" onSubmit={() => save({ RedriveAllowPolicy: allowPolicy(values, queue) })}>
      <Field
        label="Queues that may use this dead-letter queue"
        options={[
          ["allowAll", "All queues"],
          ["byQueue", "Only some queues"],
          ["denyAll", "No queue"],
        ]}
        {...bind("permission")}
      />
      {values.permission === "byQueue" && (
        <Field
          label="Source queues"
          rows={5}
          hint="Enter up to ten names, one on each line."
          apiNames={["RedriveAllowPolicy"]}
          {...bind("sources")}
        />
      )}
    </DialogForm>
  );
}

function checkPolicy(text: string): void {
  let policy: { Statement?: unknown } | null;
  try {
    policy = JSON.parse(text);
  } catch (cause) {
    throw new FieldError(POLICY, `The policy is not valid JSON. ${sentence(toError(cause).message)}`);
  }
  if ([policy?.Statement ?? []].flat().length === 0)
    throw new FieldError(
      POLICY,
      "The policy has no `Statement`, so it would have no effect. Add one, or leave the field empty to remove the policy.",
    );
}

export function PolicyForm({ attributes, save }: FormProps) {
  const [text, setText] = useState(() => formatJson(attributes.Policy ?? ""));
  const submit = async () => {
    if (text.trim()) checkPolicy(text);
    await save({ Policy: text.trim() });
  };
  return (
    <DialogForm submit="Save" onSubmit={submit}>
      <Field
        label={POLICY}
        rows={16}
        hint="Leave this empty to remove the policy."
        apiNames={["Policy", "policy"]}
        value={text}
        onChange={setText}
      />
    </DialogForm>
  );
}
