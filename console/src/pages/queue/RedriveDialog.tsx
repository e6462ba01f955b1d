// Redrives a whole dead-letter queue with a move task, which runs in the cluster.
// Opening the dialog again shows the progress of a running task. Following a task needs
// `sqs:ListMessageMoveTasks`, and stopping it needs `sqs:CancelMessageMoveTask`.
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { admin } from "../../api/admin";
import { sqs } from "../../api/aws";
import { count, plural } from "../../lib/format";
import { ONCE, refreshAll, SLOW_MS, usePoll } from "../../lib/poll";
import { arnOf, parseArn, type Resource, resolveQueue } from "../../lib/resource";
import { queueHref } from "../../lib/routes";
import { Button } from "../../ui/Button";
import { closeDialog, Dialog, DialogForm, ErrorNotice, openDialog, Pending } from "../../ui/Dialog";
import { Field, useForm } from "../../ui/form";
import { Notice } from "../../ui/parts";
import { Prose } from "../../ui/Text";
import { BulkDialog } from "../bulk/BulkDialog";
import { checkRedrive } from "../bulk/destination";
import { REDRIVE } from "../bulk/forms";
import { filterOf } from "../messages/filter";
import { reloadMessages } from "../messages/useSearch";
import { QueueField } from "../queues/QueueField";
import { Named } from "./destructive";
import { explainMoveFailure } from "./moveFailure";

interface MoveTask {
  Status: "RUNNING" | "COMPLETED" | "CANCELLING" | "CANCELLED" | "FAILED";
  TaskHandle?: string;
  ApproximateNumberOfMessagesMoved?: number;
  ApproximateNumberOfMessagesToMove?: number;
  FailureReason?: string;
}

const isActive = (task?: MoveTask | null) => task?.Status === "RUNNING" || task?.Status === "CANCELLING";

async function latestTask(queue: Resource): Promise<MoveTask | null> {
  const reply = await sqs<{ Results?: MoveTask[] }>(queue, "ListMessageMoveTasks", {
    SourceArn: arnOf("sqs", queue),
  });
  return reply.Results?.[0] ?? null;
}

function TaskProgress({ queue }: { queue: Resource }) {
  const source = usePoll(
    () => latestTask(queue),
    (task) => (isActive(task) ? 1000 : ONCE),
  );
  const [error, setError] = useState<unknown>();
  const task = source.data;
  const hasEnded = Boolean(task) && !isActive(task);
  useEffect(() => {
    if (hasEnded) reloadMessages();
  }, [hasEnded]);
  const moved = task?.ApproximateNumberOfMessagesMoved ?? 0;
  const total = Math.max(moved, task?.ApproximateNumberOfMessagesToMove ?? 0);
  const cancel = () =>
    sqs(queue, "CancelMessageMoveTask", { TaskHandle: task?.TaskHandle }).then(refreshAll, setError);
  return (
    <>
      <div class="dialog-body">
        <progress
          aria-label="Progress"
          max={total || 1}
          value={task?.Status === "COMPLETED" ? total || 1 : moved}
        />
        <div role="status">
          {task?.Status === "COMPLETED" && <Notice tone="good">Redrove {plural(moved, "message")}.</Notice>}
          {task?.Status === "CANCELLED" && (
            <Notice tone="info">The redrive was cancelled after {plural(moved, "message")}.</Notice>
          )}
          {task?.Status === "FAILED" && (
            <Notice tone="critical">
              The redrive failed after {plural(moved, "message")}.{" "}
              <Prose value={explainMoveFailure(task.FailureReason)} />
            </Notice>
          )}
          {!hasEnded && (
            <p>
              {task ? `Moved ${count(moved)} of ${plural(total, "message")}.` : "The redrive has started."} It
              continues if you close this dialog, and it waits while a destination is full.
            </p>
          )}
        </div>
        <ErrorNotice error={error ?? source.error} />
      </div>
      <div class="dialog-footer">
        {task?.Status === "RUNNING" && (
          <Button needs={[arnOf("sqs", queue), "sqs:CancelMessageMoveTask"]} onClick={cancel}>
            Cancel the redrive
          </Button>
        )}
        <Button kind="primary" onClick={closeDialog}>
          Close
        </Button>
      </div>
    </>
  );
}

async function prepare(queue: Resource, signal: AbortSignal) {
  // The form is useful even to a user who may not list the tasks.
  const [summary, links, task] = await Promise.all([
    admin.queue(queue, signal),
    admin.links(queue, signal),
    latestTask(queue).catch(() => null),
  ]);
  return {
    waiting: summary.visible,
    sources: links.dead_letter_sources.map((source) => parseArn(source).name),
    hasSubscriptions: Boolean(links.dead_letter_subscriptions?.length),
    task,
  };
}

export function RedriveDialog({ queue }: { queue: Resource }) {
  const { data, error } = usePoll((signal) => prepare(queue, signal), SLOW_MS);
  const [values, bind] = useForm({ destination: "", rate: "" });
  const [isWatching, setWatching] = useState(false);
  useLayoutEffect(() => {
    if (isActive(data?.task)) setWatching(true);
    else if (data?.hasSubscriptions && !isWatching) {
      // A move task cannot deliver to a subscription, so the browser pages through the queue instead.
      const target = { queue, filter: filterOf({ state: "visible" }), depth: data.waiting };
      openDialog(<BulkDialog target={target} action={REDRIVE} />);
    }
  }, [data]);
  const start = async () => {
    const destination = values.destination.trim() ? resolveQueue(values.destination, queue) : undefined;
    if (destination) await checkRedrive(queue, destination);
    await sqs(queue, "StartMessageMoveTask", {
      SourceArn: arnOf("sqs", queue),
      DestinationArn: destination && arnOf("sqs", destination),
      MaxNumberOfMessagesPerSecond: Number(values.rate) || undefined,
    });
    setWatching(true);
    return "stay";
  };
  return (
    <Dialog title="Redrive the dead letters">
      {isWatching ? (
        <TaskProgress queue={queue} />
      ) : data ? (
        <DialogForm submit="Start the redrive" ifUncertain="The redrive may have started." onSubmit={start}>
          <p>
            This moves {plural(data.waiting, "message")} from <Named resource={queue} />{" "}
            {values.destination.trim() ? "to the destination" : "back to the queues that they came from"}. Fix
            the cause of the failures first, or the messages will return.
          </p>
          {data.waiting === 0 && (
            <Notice tone="info">No dead letters are waiting. They may have been redriven already.</Notice>
          )}
          <div class="fields">
            <QueueField
              label="Destination"
              apiNames={["DestinationArn"]}
              placeholder={data.sources.length === 1 ? data.sources[0] : "The source queues"}
              scope={queue}
              {...bind("destination")}
            />
            <Field label="Messages per second" placeholder="Automatic" range={[1, 500]} {...bind("rate")} />
          </div>
          <p>
            <a href={queueHref(queue, "causes")} onClick={closeDialog}>
              View the causes
            </a>{" "}
            to redrive only some of the dead letters.
          </p>
        </DialogForm>
      ) : (
        <Pending error={error} />
      )}
    </Dialog>
  );
}
