// Pauses and resumes a queue, and shows that it is paused.
import { admin } from "../../api/admin";
import { now } from "../../api/clock";
import { duration, nearTime, plural } from "../../lib/format";
import { usePoll } from "../../lib/poll";
import type { Resource } from "../../lib/resource";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Field, useForm } from "../../ui/form";
import { Icon } from "../../ui/Icon";
import { notify } from "../../ui/Toasts";
import { Named } from "../queue/destructive";
import { pauseEndMs } from "./controls";
import { saveControls } from "./save";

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

export function PauseDialog({ queue }: { queue: Resource }) {
  const [values, bind] = useForm({ length: "", other: "" });
  const minutes = Number(values.length === "other" ? values.other : values.length);
  const endMs = () => now() + minutes * 60_000;
  const pause = async () => {
    const paused = minutes ? new Date(endMs()).toISOString().replace(/\.\d+/, "") : "true";
    await saveControls(queue, { paused });
    notify(`Paused ${queue.name}.`);
  };
  return (
    <FormDialog title="Pause the queue" submit="Pause queue" onSubmit={pause}>
      <p>
        No consumer or function receives messages from <Named resource={queue} /> while it is paused.
        Producers can still send, consumers can finish the messages that they hold, and messages still expire.
      </p>
      <div class="fields">
        <Field
          label="Duration"
          options={LENGTHS}
          hint={minutes > 0 && minutes <= MINUTES_MAX ? `Resumes at ${nearTime(endMs(), now())}.` : undefined}
          {...bind("length")}
        />
        {values.length === "other" && (
          <Field label="Minutes" required range={[1, MINUTES_MAX]} {...bind("other")} />
        )}
      </div>
    </FormDialog>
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
  return (
    <section class="notice warning" aria-label="Pause">
      <Icon name="pause" />
      <p>
        <strong>
          This queue is paused until{" "}
          {endMs ? `${nearTime(endMs, now())} (in ${duration((endMs - now()) / 1000)})` : "it is resumed"}.
        </strong>{" "}
        Consumers receive nothing. Messages still arrive and expire.{" "}
        <button type="button" class="link" onClick={() => openDialog(<PauseDialog queue={queue} />)}>
          Change the duration
        </button>
      </p>
    </section>
  );
}
