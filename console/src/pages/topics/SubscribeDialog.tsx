import { sns, snsAttributes } from "../../api/aws";
import { isJson } from "../../lib/json";
import { arnOf, type Resource, resolveQueue } from "../../lib/resource";
import { FormDialog } from "../../ui/Dialog";
import { Check, Field, useForm } from "../../ui/form";
import { notify } from "../../ui/Toasts";
import { QueueField } from "../queues/QueueField";

function endpointOf(kind: string, text: string, topic: Resource) {
  if (kind === "sqs") return { Protocol: kind, Endpoint: arnOf("sqs", resolveQueue(text, topic)) };
  if (kind === "url") return { Protocol: text.startsWith("https:") ? "https" : "http", Endpoint: text };
  return {
    Protocol: kind,
    Endpoint: text.startsWith("arn:") ? text : arnOf("lambda", { ...topic, name: `function:${text}` }),
  };
}

export function SubscribeDialog({ topic }: { topic: Resource }) {
  const [values, bind] = useForm({
    kind: "sqs",
    endpoint: "",
    isRaw: false,
    filter: "",
    scope: "MessageAttributes",
  });
  const subscribe = async () => {
    const filter = values.filter.trim();
    if (filter && !isJson(filter)) throw new Error("The filter policy is not valid JSON.");
    await sns(topic, "Subscribe", {
      TopicArn: arnOf("sns", topic),
      ...endpointOf(values.kind, values.endpoint.trim(), topic),
      ...snsAttributes({
        RawMessageDelivery: values.isRaw && values.kind !== "lambda" ? "true" : "",
        FilterPolicy: filter,
        FilterPolicyScope: filter && values.scope,
      }),
    });
    notify(
      values.kind === "url" ? "Subscribed. The endpoint must now confirm the subscription." : "Subscribed.",
    );
  };
  return (
    <FormDialog title={`Subscribe to ${topic.name}`} submit="Subscribe" onSubmit={subscribe}>
      <Field
        label="Endpoint type"
        options={[
          ["sqs", "Queue"],
          ["lambda", "Function"],
          ["url", "HTTP or HTTPS"],
        ]}
        {...bind("kind")}
      />
      {values.kind === "sqs" && (
        <QueueField
          label="Queue"
          required
          hint="A name or an ARN. With authentication, the queue's policy must allow this topic to send."
          scope={topic}
          {...bind("endpoint")}
        />
      )}
      {values.kind === "lambda" && (
        <Field label="Function" required hint="A name or an ARN." {...bind("endpoint")} />
      )}
      {values.kind === "url" && (
        <Field
          label="URL"
          required
          hint="The nodes must allow this URL with --push-allow."
          {...bind("endpoint")}
        />
      )}
      {values.kind !== "lambda" && (
        <Check
          label="Raw message delivery"
          hint="Delivers the message without the SNS envelope."
          {...bind("isRaw")}
        />
      )}
      <Field
        label="Filter policy (JSON)"
        rows={4}
        placeholder='{"type": ["order.placed"]}'
        hint="Leave this empty to receive every message."
        {...bind("filter")}
      />
      {values.filter.trim() && (
        <Field
          label="Filter scope"
          options={[
            ["MessageAttributes", "Message attributes"],
            ["MessageBody", "Message body"],
          ]}
          {...bind("scope")}
        />
      )}
    </FormDialog>
  );
}
