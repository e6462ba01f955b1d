// Pauses and resumes a queue, and shows that it is paused.
import { admin } from "../../api/admin";
import { now } from "../../api/clock";
import { useRefusal } from "../../api/permissions";
import { duration, nearTime, plural } from "../../lib/format";
import { usePoll } from "../../lib/poll";
import type { Resource } from "../../lib/resource";
import { DialogForm, FormDialog, openDialog } from "../../ui/Dialog";
import { Editor, type Guard } from "../../ui/Editor";
import { Field, useForm } from "../../ui/form";
import { Icon } from "../../ui/Icon";
import { Notice } from "../../ui/parts";
import { notify } from "../../ui/Toasts";
import { Named } from "../queue/destructive";
import { type Controls, pauseEndMs } from "./controls";
import { loadControls, saveControls, toControl } from "./save";

const LENGTHS: [minutes: string, label: string][] = [
  ["", "Until it is resumed"],
  ["10", "For 10 minutes"],
  ["60", "For 1 hour"],
  ["240", "For 4 hours"],
  ["1440", "For 24 hours"],
  ["other", "For another time"],
];
/** No message is retained for longer than 14 days. */
const MINUTES_MAX = 14 * 24 * 60;

function PauseForm({
  queue,
  paused = "",
  guard,
}: {
  queue: Resource;
  paused?: string;
  guard: Guard<Controls>;
}) {
  const currentEndMs = pauseEndMs(paused);
  const [values, bind] = useForm({ length: currentEndMs ? "current" : "", other: "" });
  const lengths: typeof LENGTHS = currentEndMs
    ? [["current", `Until ${nearTime(currentEndMs, now())}`], ...LENGTHS]
    : LENGTHS;
  const minutes = Number(values.length === "other" ? values.other : values.length);
  const endMs = () => now() + minutes * 60_000;
  const pause = async () => {
    await guard((controls) => controls.paused);
    if (values.length === "current") return;
    await saveControls(queue, {
      paused: minutes ? new Date(endMs()).toISOString().replace(/\.\d+/, "") : "true",
    });
    notify(`Paused ${queue.name}.`);
  };
  return (
    <DialogForm submit={paused ? "Save" : "Pause queue"} onSubmit={pause}>
      {paused && <Notice tone="info">The queue is already paused.</Notice>}
      <p>
        No consumer or function receives messages from <Named resource={queue} /> while it is paused.
        Producers can still send, consumers can finish the messages that they hold, and messages still expire.
      </p>
      <div class="fields">
        <Field
          label="Duration"
          options={lengths}
          hint={minutes > 0 && minutes <= MINUTES_MAX ? `Resumes at ${nearTime(endMs(), now())}.` : undefined}
          {...bind("length")}
        />
        {values.length === "other" && (
          <Field label="Minutes" required range={[1, MINUTES_MAX]} {...bind("other")} />
        )}
      </div>
    </DialogForm>
  );
}

export function PauseDialog({ queue }: { queue: Resource }) {
  return (
    <Editor title="Pause the queue" load={(signal) => loadControls(queue, signal)}>
      {({ paused }, guard) => <PauseForm queue={queue} paused={paused} guard={guard} />}
    </Editor>
  );
}

export function ResumeDialog({ queue }: { queue: Resource }) {
  const { data } = usePoll((signal) => admin.queue(queue, signal));
  const resume = async () => {
    await saveControls(queue, { paused: "" });
    notify(`Resumed ${queue.name}.`);
  };
  const isLimited = data?.controls?.["max-rate"] || data?.controls?.["max-in-flight"];
  return (
    <FormDialog title="Resume the queue" submit="Resume queue" onSubmit={resume}>
      <p>
        Consumers receive messages from <Named resource={queue} /> again.{" "}
        {data &&
          data.visible > 0 &&
          `${plural(data.visible, "waiting message is", "waiting messages are")} delivered ${isLimited ? "within the queue's limits" : "as fast as the consumers ask"}.`}
      </p>
    </FormDialog>
  );
}

export function PausedBanner({ queue, paused }: { queue: Resource; paused: string }) {
  const endMs = pauseEndMs(paused);
  const refusal = useRefusal(toControl(queue));
  return (
    <section class="notice warning" aria-label="Pause">
      <Icon name="pause" />
      <p>
        <strong>
          This queue is paused until{" "}
          {endMs ? `${nearTime(endMs, now())} (in ${duration((endMs - now()) / 1000)})` : "it is resumed"}.
        </strong>{" "}
        Consumers receive nothing. Messages still arrive and expire.{" "}
        {!refusal && (
          <button type="button" class="link" onClick={() => openDialog(<PauseDialog queue={queue} />)}>
            Change the duration
          </button>
        )}
      </p>
    </section>
  );
}
