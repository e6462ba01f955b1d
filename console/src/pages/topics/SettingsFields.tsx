import { login } from "../../api/login";
import type { Resource } from "../../lib/resource";
import { Check, Field, useForm } from "../../ui/form";
import { QueueField } from "../queues/QueueField";
import { DEAD_LETTER_QUEUE, FILTER, type Settings } from "./settings";

/** The fields that subscribing and editing have in common. Queue policies matter only with authentication. */
export function useSettingsFields(topic: Resource, initial: Settings, protocol: string) {
  const [values, bind] = useForm({ ...initial, isGranting: Boolean(login.value) });
  const hasRaw = protocol !== "lambda";
  const fields = (
    <>
      <Field
        label={FILTER}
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
      <QueueField
        label={DEAD_LETTER_QUEUE}
        placeholder="None"
        hint="Keeps the messages that cannot be delivered. Without one, they are dropped."
        scope={topic}
        {...bind("deadLetterQueue")}
      />
      {hasRaw && (
        <Check
          label="Raw message delivery"
          hint="Delivers the message without the SNS envelope."
          {...bind("isRaw")}
        />
      )}
      {login.value && (protocol === "sqs" || values.deadLetterQueue.trim()) && (
        <Check
          label="Allow the topic to send"
          hint="Adds a statement to the policy of each queue that is new here or that refuses the topic."
          {...bind("isGranting")}
        />
      )}
    </>
  );
  return [{ ...values, isRaw: values.isRaw && hasRaw }, fields] as const;
}
