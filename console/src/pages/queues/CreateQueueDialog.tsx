import { sqs } from "../../api/aws";
import { navigate } from "../../lib/navigation";
import { resolveQueue } from "../../lib/resource";
import { queueHref } from "../../lib/routes";
import { Button } from "../../ui/Button";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Check, Field, useForm } from "../../ui/form";
import { Empty } from "../../ui/parts";
import { notify } from "../../ui/Toasts";
import { NUMERIC_ATTRIBUTES, queueArn, RETENTION, redrivePolicy } from "../settings/attributes";
import { ExtensionCheck } from "../settings/forms";
import { prepareTarget } from "../settings/retention";
import { refuseExisting } from "./existing";
import { toCreate, useScopeFields, withFifoSuffix } from "./scope";

function CreateQueueDialog() {
  const [values, bind] = useForm({
    name: "",
    isFifo: false,
    isContentBased: false,
    deadLetterQueue: "",
    receives: "5",
    mayExtend: true,
  });
  const [numbers, bindNumber] = useForm<Record<string, string>>({});
  const [readScope, scopeFields] = useScopeFields();
  const isFifo = values.isFifo || values.name.trim().endsWith(".fifo");
  const create = async () => {
    const queue = { ...readScope(), name: withFifoSuffix(values.name, isFifo) };
    queueArn("Name", queue.name, queue);
    const attributes = {
      ...numbers,
      ...(isFifo && { FifoQueue: "true", ContentBasedDeduplication: String(values.isContentBased) }),
      RedrivePolicy: redrivePolicy(values.deadLetterQueue, values.receives, queue),
    };
    const Attributes = Object.fromEntries(Object.entries(attributes).filter(([, value]) => value));
    await refuseExisting("queue", queue.name, sqs(queue, "GetQueueUrl", { QueueName: queue.name }));
    if (Attributes.RedrivePolicy) {
      const seconds = Number(numbers[RETENTION.name] || RETENTION.initial);
      await prepareTarget([queue, seconds], resolveQueue(values.deadLetterQueue, queue), values.mayExtend);
    }
    await sqs(queue, "CreateQueue", { QueueName: queue.name, Attributes });
    notify(`The queue ${queue.name} is ready.`);
    navigate(queueHref(queue));
  };
  return (
    <FormDialog title="Create a queue" submit="Create queue" onSubmit={create}>
      <Field
        label="Name"
        required
        hint="Up to 80 letters, digits, hyphens and underscores."
        {...bind("name")}
      />
      <Check
        label="FIFO queue"
        hint="Keeps each group's messages in order. The suffix .fifo is added to the name."
        {...bind("isFifo")}
        value={isFifo}
      />
      {isFifo && <Check label="Content-based deduplication" {...bind("isContentBased")} />}
      <div class="fields">
        <Field
          label="Dead-letter queue"
          placeholder="None"
          hint="The name of an existing queue."
          apiNames={["RedrivePolicy"]}
          {...bind("deadLetterQueue")}
        />
        <Field
          label="Maximum receives"
          range={[1, 1000]}
          required={Boolean(values.deadLetterQueue)}
          {...bind("receives")}
        />
      </div>
      {values.deadLetterQueue && !isFifo && <ExtensionCheck {...bind("mayExtend")} />}
      <details>
        <summary>More settings</summary>
        <div class="stack">
          <div class="fields">
            {NUMERIC_ATTRIBUTES.map(({ name, label, range, initial }) => (
              <Field
                key={name}
                label={label}
                range={range}
                apiNames={[name]}
                placeholder={String(initial)}
                {...bindNumber(name)}
                value={numbers[name] ?? ""}
              />
            ))}
          </div>
          {scopeFields}
        </div>
      </details>
    </FormDialog>
  );
}

export function CreateQueueButton() {
  return (
    <Button
      kind="primary"
      icon="plus"
      needs={toCreate("sqs", "CreateQueue")}
      onClick={() => openDialog(<CreateQueueDialog />)}
    >
      Create queue
    </Button>
  );
}

export function NoQueues() {
  return (
    <Empty icon="queue" title="No queues yet">
      <p>
        Create one here, with <code>squorum queue create</code>, or with any SQS client.
      </p>
      <Button
        icon="plus"
        needs={toCreate("sqs", "CreateQueue")}
        onClick={() => openDialog(<CreateQueueDialog />)}
      >
        Create the first queue
      </Button>
    </Empty>
  );
}
