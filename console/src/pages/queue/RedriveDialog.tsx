// Redrives a whole dead-letter queue with a move task, which runs in the cluster.
import { useEffect, useState } from "preact/hooks";
import { admin } from "../../api/admin";
import { sqs } from "../../api/aws";
import { count, plural } from "../../lib/format";
import { ONCE, refreshAll, usePoll } from "../../lib/poll";
import { arnOf, parseArn, type Resource, resolveQueue } from "../../lib/resource";
import { queueHref } from "../../lib/routes";
import { Button } from "../../ui/Button";
import { closeDialog, Dialog, DialogForm, ErrorNotice } from "../../ui/Dialog";
import { Field, useForm } from "../../ui/form";
import { Failure, Skeleton } from "../../ui/Panel";
import { Notice } from "../../ui/parts";
import { Prose } from "../../ui/Text";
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
              continues if you close this dialog.
            </p>
          )}
        </div>
        <ErrorNotice error={error ?? source.error} />
      </div>
      <div class="dialog-footer">
        {task?.Status === "RUNNING" && <Button onClick={cancel}>Cancel the redrive</Button>}
        <Button kind="primary" onClick={closeDialog}>
          Close
        </Button>
      </div>
    </>
  );
}

async function prepare(queue: Resource, isSource: boolean, signal: AbortSignal) {
  const arn = isSource ? (await admin.links(queue, signal)).dead_letter_queue : arnOf("sqs", queue);
  if (!arn) throw new Error("The queue no longer has a dead-letter queue.");
  const target = parseArn(arn);
  // The form is useful even to a user who may not list the tasks.
  const [summary, links, task] = await Promise.all([
    admin.queue(target, signal),
    admin.links(target, signal),
    latestTask(target).catch(() => null),
  ]);
  return {
    target,
    waiting: summary.visible,
    sources: links.dead_letter_sources.map((source) => parseArn(source).name),
    task,
  };
}

/** With `isSource`, the dead letters are in the dead-letter queue of `queue`. */
export function RedriveDialog({ queue, isSource = false }: { queue: Resource; isSource?: boolean }) {
  const { data, error } = usePoll((signal) => prepare(queue, isSource, signal), ONCE);
  const [values, bind] = useForm({ destination: "", rate: "" });
  const [watched, setWatched] = useState<Resource>();
  useEffect(() => {
    if (isActive(data?.task)) setWatched(data?.target);
  }, [data]);
  const start = async (target: Resource) => {
    await sqs(target, "StartMessageMoveTask", {
      SourceArn: arnOf("sqs", target),
      DestinationArn: values.destination.trim()
        ? arnOf("sqs", resolveQueue(values.destination, target))
        : undefined,
      MaxNumberOfMessagesPerSecond: Number(values.rate) || undefined,
    });
    setWatched(target);
    return "stay";
  };
  return (
    <Dialog title="Redrive the dead letters">
      {watched ? (
        <TaskProgress queue={watched} />
      ) : data ? (
        <DialogForm submit="Start the redrive" onSubmit={() => start(data.target)}>
          <p>
            This moves {plural(data.waiting, "message")} from <Named resource={data.target} />{" "}
            {values.destination.trim() ? (
              "to the destination"
            ) : data.sources.length === 1 ? (
              <>
                back to <b>{data.sources[0]}</b>
              </>
            ) : (
              "back to the queues that they came from"
            )}
            . Fix the cause of the failures first, or the messages will return.
          </p>
          {data.waiting === 0 && (
            <Notice tone="info">No dead letters are waiting. They may have been redriven already.</Notice>
          )}
          <div class="fields">
            <QueueField
              label="Destination"
              placeholder="The source queue"
              scope={data.target}
              {...bind("destination")}
            />
            <Field label="Messages per second" placeholder="500" range={[1, 500]} {...bind("rate")} />
          </div>
          <p>
            <a href={queueHref(data.target, "messages")} onClick={closeDialog}>
              View the dead letters
            </a>{" "}
            to redrive only some of them.
          </p>
        </DialogForm>
      ) : (
        <>
          {error ? <Failure error={error} /> : <Skeleton />}
          <div class="dialog-footer">
            <Button onClick={closeDialog}>Cancel</Button>
          </div>
        </>
      )}
    </Dialog>
  );
}
