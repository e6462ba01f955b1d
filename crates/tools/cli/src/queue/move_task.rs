//! Follows and cancels the move task of a dead-letter queue.

use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use squorum_client::RequestError;
use squorum_client::output::{Output, complain, count, say};
use squorum_client::progress::Progress;
use squorum_client::signals;

use crate::backoff::retry;
use crate::connection::Connection;
use crate::resource::Resource;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The time without progress after which the command explains what a task may be waiting for.
const STALL: Duration = Duration::from_secs(5);
const STALLED: &str = "No messages are moving. A redrive waits while a disk is full, and while a \
    destination is unavailable or at its max-messages or storage quota. `squorum queue show` gives \
    the reason.";
/// The number of tasks that a queue remembers.
const TASKS_MAX: usize = 10;

/// An entry of `ListMessageMoveTasks`.
#[derive(Deserialize, Serialize)]
#[serde(rename_all = "PascalCase")]
struct Task {
    status: String,
    source_arn: String,
    destination_arn: Option<String>,
    task_handle: Option<String>,
    #[serde(rename = "ApproximateNumberOfMessagesMoved", default)]
    moved: u64,
    #[serde(rename = "ApproximateNumberOfMessagesToMove")]
    to_move: Option<u64>,
    failure_reason: Option<String>,
    started_timestamp: u64,
}

impl Task {
    fn has_ended(&self) -> bool {
        !matches!(self.status.as_str(), "RUNNING" | "CANCELLING")
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Tasks {
    #[serde(default)]
    results: Vec<Task>,
}

/// Returns the task that started at the given time, or else the most recent one.
fn find(
    connection: &Connection,
    queue: &Resource,
    started_at: Option<u64>,
) -> Result<Option<Task>, RequestError> {
    let input = json!({"SourceArn": queue.arn(), "MaxResults": TASKS_MAX});
    let tasks: Tasks = connection.sqs(queue, "ListMessageMoveTasks", &input)?;
    let mut tasks = tasks.results.into_iter();
    Ok(tasks.find(|task| started_at.is_none_or(|it| it == task.started_timestamp)))
}

pub(super) fn cancel(
    connection: &Connection,
    queue: &Resource,
    output: Output,
) -> Result<String, RequestError> {
    let task = find(connection, queue, None)?;
    let running = task.and_then(|task| Some((task.task_handle?, task.started_timestamp)));
    let (handle, started_at) =
        running.ok_or_else(|| RequestError::Other(format!("no redrive of {queue} is running")))?;
    let _: Value = connection.sqs(
        queue,
        "CancelMessageMoveTask",
        &json!({"TaskHandle": handle}),
    )?;
    // The count lags behind until the messages that are on their way have arrived.
    let deadline = Instant::now() + STALL;
    let (is_final, moved) = loop {
        let task = retry(|| find(connection, queue, Some(started_at)))?;
        let (is_final, moved) = task.map_or((false, 0), |it| (it.has_ended(), it.moved));
        if is_final || Instant::now() >= deadline {
            break (is_final, moved);
        }
        std::thread::sleep(POLL_INTERVAL);
    };
    output.choose(&json!({"ApproximateNumberOfMessagesMoved": moved}), || {
        let (bound, moved) = (
            if is_final { "" } else { "at least " },
            count(moved as usize, "message"),
        );
        format!("Canceled the redrive of {queue} after {bound}{moved}.")
    })
}

/// Shows the progress of the most recent task until it ends. `target` describes its destination.
pub(super) fn follow(
    connection: &Connection,
    queue: &Resource,
    target: &str,
    output: Output,
) -> Result<String, RequestError> {
    let advice = format!(
        "the redrive continues in the cluster; to stop it, run `squorum queue redrive {queue} --cancel`"
    );
    signals::exit_with_advice(advice.clone())?;
    let task = wait(connection, queue).map_err(|error| {
        RequestError::Other(format!("cannot follow the redrive: {error}; {advice}"))
    })?;
    let moved = count(task.moved as usize, "message");
    let text = output.choose(&task, || format!("Moved {moved} from {queue} to {target}."))?;
    let no_source = format!(
        "the source queue of a message was deleted, or the message came from a subscription or was \
         sent directly to {queue}\n\
         To move the messages whose source exists, run `squorum message redrive {queue} --all`. \
         Afterwards, you can move the rest by adding --destination QUEUE to that command."
    );
    let reason = match (task.status.as_str(), task.failure_reason.as_deref()) {
        ("COMPLETED", _) => return Ok(text),
        ("CANCELLED", _) => "it was canceled",
        (_, Some("CouldNotDetermineMessageSource")) => &no_source,
        (_, Some("AWS.SimpleQueueService.NonExistentQueue")) => {
            "the destination does not exist; create it, or choose another with --destination"
        }
        (_, Some("AccessDenied")) => "you may not send to the source queue of a message",
        (status, reason) => reason.unwrap_or(status),
    };
    say(text.trim_end());
    Err(RequestError::Other(format!(
        "the redrive stopped early: {reason}"
    )))
}

fn wait(connection: &Connection, queue: &Resource) -> Result<Task, RequestError> {
    let (mut progress, mut started_at) = (Progress::new("Moved"), None);
    let (mut moved, mut moved_at) = (0, Some(Instant::now()));
    loop {
        let task = retry(|| find(connection, queue, started_at))?;
        let task = task.ok_or_else(|| RequestError::other("the task is no longer listed"))?;
        if task.has_ended() {
            return Ok(task);
        }
        started_at = Some(task.started_timestamp);
        if task.moved > moved {
            (moved, moved_at) = (task.moved, moved_at.map(|_| Instant::now()));
        } else if moved_at.take_if(|it| it.elapsed() >= STALL).is_some() {
            complain(STALLED);
        }
        progress.set(task.moved, task.to_move);
        std::thread::sleep(POLL_INTERVAL);
    }
}
