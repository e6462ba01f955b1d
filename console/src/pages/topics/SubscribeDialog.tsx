import { sns, snsAttributes, textOf } from "../../api/aws";
import { toError } from "../../api/errors";
import { FieldError } from "../../lib/fieldError";
import { arnOf, isFifo, type Resource } from "../../lib/resource";
import { FormDialog } from "../../ui/Dialog";
import { Field, useForm } from "../../ui/form";
import { notify } from "../../ui/Toasts";
import { QueueField } from "../queues/QueueField";
import { caveatOf, subscriptionsOf, withQueues } from "./requests";
import { useSettingsFields } from "./SettingsFields";
import {
  ALREADY_SUBSCRIBED,
  attributesOf,
  deadLetterQueueOf,
  explain,
  namedQueue,
  settingsOf,
} from "./settings";

function endpointOf(kind: string, text: string, topic: Resource) {
  if (kind === "sqs") {
    const queue = namedQueue("Queue", text, topic);
    return { label: "Queue", queue, Protocol: kind, Endpoint: arnOf("sqs", queue[1]) };
  }
  if (kind === "lambda") {
    const Endpoint = text.startsWith("arn:") ? text : arnOf("lambda", { ...topic, name: `function:${text}` });
    return { label: "Function", Protocol: kind, Endpoint };
  }
  const Protocol = /^(https?):\/\//i.exec(text)?.[1]?.toLowerCase();
  if (!Protocol) throw new FieldError("URL", "It must start with http:// or https://.");
  return { label: "URL", Protocol, Endpoint: text };
}

export function SubscribeDialog({ topic }: { topic: Resource }) {
  const [{ kind, endpoint }, bind] = useForm({ kind: "sqs", endpoint: "" });
  const [settings, fields] = useSettingsFields(topic, settingsOf({}, topic), kind);
  const subscribe = async () => {
    const { label, queue, ...target } = endpointOf(kind, endpoint.trim(), topic);
    const attributes = attributesOf(settings, topic);
    const queues = [queue, deadLetterQueueOf(settings, topic, target.Endpoint)].filter(
      (it) => it !== undefined,
    );
    const known = await subscriptionsOf(topic);
    const arn = await withQueues(topic, queues, settings.isGranting, async () => {
      const xml = await sns(topic, "Subscribe", {
        TopicArn: arnOf("sns", topic),
        ReturnSubscriptionArn: "true",
        ...target,
        // The node compares only the attributes that are given with those of an existing subscription.
        ...snsAttributes({ ...attributes, FilterPolicy: attributes.FilterPolicy || "{}" }),
      }).catch((cause) => Promise.reject(explain(toError(cause).message, label) ?? cause));
      const arn = textOf(xml, "SubscriptionArn");
      if (known.some((it) => it.arn === arn && it.problem !== "unconfirmed"))
        throw new FieldError(label, ALREADY_SUBSCRIBED);
      return arn;
    });
    notify(`Subscribed.${await caveatOf(arn)}`);
  };
  return (
    <FormDialog title={`Subscribe to ${topic.name}`} submit="Subscribe" onSubmit={subscribe}>
      {!isFifo(topic) && (
        <Field
          label="Endpoint type"
          options={[
            ["sqs", "Queue"],
            ["lambda", "Function"],
            ["url", "HTTP or HTTPS"],
          ]}
          {...bind("kind")}
        />
      )}
      {kind === "sqs" && (
        <QueueField label="Queue" required hint="A name or an ARN." scope={topic} {...bind("endpoint")} />
      )}
      {kind === "lambda" && (
        <Field label="Function" required hint="A name or an ARN." {...bind("endpoint")} />
      )}
      {kind === "url" && (
        <Field
          label="URL"
          required
          hint="The nodes must allow this URL with --push-allow."
          {...bind("endpoint")}
        />
      )}
      {fields}
    </FormDialog>
  );
}
