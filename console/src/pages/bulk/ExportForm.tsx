import { useMemo, useState } from "preact/hooks";
import type { Message } from "../../api/types";
import { count, plural } from "../../lib/format";
import { DialogForm } from "../../ui/Dialog";
import { Check } from "../../ui/form";
import { Notice } from "../../ui/parts";
import { notify } from "../../ui/Toasts";
import type { FormProps } from "./BulkDialog";
import { exportMessages, splitByExport } from "./exported";
import { positionsOf, readPart } from "./target";

/** Exports all matches, in as many files as their size requires. */
export function ExportForm({ target, messages, scope, signal }: FormProps) {
  const earlier = useMemo(() => splitByExport(messages), [messages]);
  const [skipsEarlier, setSkipsEarlier] = useState(false);
  const [rest, setRest] = useState<{ left: Message[]; token: string | null; files: number }>();
  const [read, setRead] = useState<number>();
  const wanted = earlier && skipsEarlier ? earlier.others : messages;
  const left = rest?.left ?? wanted;
  const submit = async () => {
    const part = await readPart(target, left, signal, setRead, rest?.token).finally(() => setRead(undefined));
    const files = (rest?.files ?? 0) + 1;
    if (part.messages.length) exportMessages(target.queue, part.messages, files);
    if (part.messages.length === left.length) return notify(`Exported ${plural(wanted.length, "message")}.`);
    const written = positionsOf(part.messages);
    setRest({ left: left.filter((message) => !written.has(message.Position)), token: part.token, files });
    return "stay";
  };
  return (
    <DialogForm
      submit={`Export ${plural(left.length, rest ? "remaining message" : "message")}`}
      cancel={rest && "Close"}
      isDisabled={rest?.token === null}
      onSubmit={submit}
    >
      <p>The JSON file contains each message's body and attributes. The messages remain in the queue.</p>
      {scope}
      {earlier && !rest && (
        <Check
          label={`Leave out the ${plural(earlier.exported.length, "message")} that you have already exported`}
          value={skipsEarlier}
          onChange={setSkipsEarlier}
        />
      )}
      <div role="status">
        {read !== undefined && <progress aria-label="Progress" max={left.length} value={read} />}
        {rest && (
          <Notice tone="warning">
            Exported {count(wanted.length - left.length)} of {plural(wanted.length, "message")}.{" "}
            {rest.token
              ? "A file holds about 64 MiB, so the others need another file."
              : "The others are no longer in the queue, or could not be read."}
          </Notice>
        )}
      </div>
    </DialogForm>
  );
}
