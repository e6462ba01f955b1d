import { toError } from "../../api/errors";
import type { Need } from "../../api/permissions";
import type { SubscriptionDetails } from "../../api/types";
import { arnOf, parseArn, type Resource } from "../../lib/resource";
import { DialogForm } from "../../ui/Dialog";
import { Editor, type Guard } from "../../ui/Editor";
import { Text } from "../../ui/Text";
import { notify } from "../../ui/Toasts";
import { caveatOf, loadAttributes, saveAttributes, withQueues } from "./requests";
import { useSettingsFields } from "./SettingsFields";
import {
  attributesOf,
  changesOf,
  deadLetterQueueOf,
  explain,
  type NamedQueue,
  type Settings,
  settingsOf,
} from "./settings";

interface Props {
  subscription: SubscriptionDetails;
}

export const editNeeds = (topic: Resource): Need => [
  arnOf("sns", topic),
  "sns:GetSubscriptionAttributes",
  "sns:SetSubscriptionAttributes",
];

function EditForm({ subscription, loaded, guard }: Props & { loaded: Settings; guard: Guard<Settings> }) {
  const { arn, protocol = "sqs", endpoint = "" } = subscription;
  const topic = parseArn(arn);
  const [settings, fields] = useSettingsFields(topic, loaded, protocol);
  const save = async () => {
    const [before, after] = [attributesOf(loaded, topic), attributesOf(settings, topic)];
    const changes = changesOf(before, after);
    // A filter and its scope have a meaning only together.
    const overwritten = changes.some((name) => name.startsWith("Filter"))
      ? ([...changes, "FilterPolicy", "FilterPolicyScope"] as const)
      : changes;
    await guard((it) => overwritten.map((name) => attributesOf(it, topic)[name]));
    const queues: NamedQueue[] = subscription.problem === "forbidden" ? [["Queue", parseArn(endpoint)]] : [];
    const target = deadLetterQueueOf(settings, topic, endpoint);
    if (target && (changes.includes("RedrivePolicy") || subscription.dead_letter_problem))
      queues.push(target);
    await withQueues(topic, queues, settings.isGranting, () => saveAttributes(arn, before, after)).catch(
      (cause) => Promise.reject(explain(toError(cause).message, "Endpoint") ?? cause),
    );
    notify(`Saved the subscription.${await caveatOf(arn)}`);
  };
  return (
    <DialogForm submit="Save" onSubmit={save}>
      <p class="mono">
        <Text value={endpoint} />
      </p>
      {fields}
    </DialogForm>
  );
}

export function EditDialog({ subscription }: Props) {
  const load = async () => settingsOf(await loadAttributes(subscription.arn), parseArn(subscription.arn));
  return (
    <Editor title="Edit the subscription" load={load}>
      {(loaded, guard) => <EditForm subscription={subscription} loaded={loaded} guard={guard} />}
    </Editor>
  );
}
