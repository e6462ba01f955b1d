import { useMemo } from "preact/hooks";
import { useRefusal } from "../../api/permissions";
import type { Message } from "../../api/types";
import { plural } from "../../lib/format";
import type { Resource } from "../../lib/resource";
import { Check, Field, type useForm } from "../../ui/form";
import { QueueField } from "../queues/QueueField";
import { sourceOf } from "./destination";
import { needsOf } from "./needs";

export const BLANK = { find: "", replacement: "", destination: "", deletesOriginals: false, isForced: false };

interface Props {
  messages: Message[];
  form: ReturnType<typeof useForm<typeof BLANK>>;
}

export function ReplacementFields({ messages, form: [{ find }, bind] }: Props) {
  const affected = useMemo(
    () => (find ? messages.filter((message) => message.Body?.includes(find)).length : 0),
    [messages, find],
  );
  return (
    <div class="fields">
      <Field
        label="Find in each body"
        hint={
          find
            ? `Exactly this text occurs in ${plural(affected, "message")}.`
            : "Leave this empty to resend the bodies byte for byte."
        }
        {...bind("find")}
      />
      <Field label="Replace with" {...bind("replacement")} />
    </div>
  );
}

export function DeliveryFields({
  queue,
  messages,
  hasOriginals,
  form: [, bind],
}: Props & { queue: Resource; hasOriginals: boolean }) {
  const defaults = useMemo(() => [...new Set(messages.map((it) => sourceOf(it, queue).name))], [messages]);
  const refusal = useRefusal(needsOf(queue, "delete"));
  return (
    <>
      <QueueField
        label="Destination"
        placeholder={defaults.slice(0, 3).join(", ")}
        hint="By default, a dead letter goes to its source queue, and any other message to this queue."
        scope={queue}
        {...bind("destination")}
      />
      {!hasOriginals ? (
        <Check label="Resend anyway" hint="A consumer may then receive both." {...bind("isForced")} />
      ) : refusal ? (
        <p class="muted">The originals remain, because you are not allowed to delete them.</p>
      ) : (
        <Check
          label="Delete the originals"
          hint="Each one is deleted after its copy has been sent, even if it is in flight."
          {...bind("deletesOriginals")}
        />
      )}
    </>
  );
}
