//! SQS action handlers, with one file per action.

mod add_permission;
mod cancel_message_move_task;
mod change_message_visibility;
mod change_message_visibility_batch;
mod create_queue;
mod delete_message;
mod delete_message_batch;
mod delete_queue;
mod get_queue_attributes;
mod get_queue_url;
mod list_dead_letter_source_queues;
mod list_message_move_tasks;
mod list_queue_tags;
mod list_queues;
mod move_task;
mod paging;
mod purge_queue;
mod receive_message;
mod remove_permission;
mod send_message;
mod send_message_batch;
mod set_queue_attributes;
mod start_message_move_task;
mod tag_queue;
mod untag_queue;

use squorum_aws_protocol::Response;
use squorum_types::service::{Authorized, Effect};

pub(crate) use self::move_task::placeholder_task_handle;
pub(super) use self::move_task::{SOURCE_ARN, TaskHandle, parse_arn};
pub(super) use self::start_message_move_task::check_start_move;
use super::context::Context;
use super::error::ApiError;
use super::generated::{BatchResultErrorEntry, Request};
use super::target::Target;
use crate::shape::Text;

/// Dispatches an authorized request to its handler.
pub(super) async fn execute(
    cx: &Context<'_>,
    request: Request<'_>,
    target: Authorized<Target>,
) -> Result<Response, ApiError> {
    use Request as R;
    let (request, queue) = match (request, &*target) {
        (R::CreateQueue(it), _) => return create_queue::handle(cx, it, target.map(drop)).await,
        (R::ListQueues(it), _) => return list_queues::handle(cx, it, target.map(drop)).await,
        (request, Target::Replayed(replayed)) => return replay(&request, &replayed.2),
        (request, _) => (request, &target.try_map(Target::into_queue)?),
    };
    match request {
        R::AddPermission(it) => add_permission::handle(cx, it, queue).await,
        R::CancelMessageMoveTask(it) => cancel_message_move_task::handle(cx, it, queue).await,
        R::ChangeMessageVisibility(it) => change_message_visibility::handle(cx, it, queue).await,
        R::ChangeMessageVisibilityBatch(it) => {
            change_message_visibility_batch::handle(cx, it, queue).await
        }
        R::DeleteMessage(it) => delete_message::handle(cx, it, queue).await,
        R::DeleteMessageBatch(it) => delete_message_batch::handle(cx, it, queue).await,
        R::DeleteQueue(_) => delete_queue::handle(cx, queue).await,
        R::GetQueueAttributes(it) => get_queue_attributes::handle(cx, it, queue).await,
        R::GetQueueUrl(_) => get_queue_url::handle(cx, queue).await,
        R::ListDeadLetterSourceQueues(it) => {
            list_dead_letter_source_queues::handle(cx, it, queue).await
        }
        R::ListMessageMoveTasks(it) => list_message_move_tasks::handle(cx, it, queue).await,
        R::ListQueueTags(_) => list_queue_tags::handle(cx, queue).await,
        R::PurgeQueue(_) => purge_queue::handle(cx, queue).await,
        R::ReceiveMessage(it) => receive_message::handle(cx, it, queue).await,
        R::RemovePermission(it) => remove_permission::handle(cx, it, queue).await,
        R::SendMessage(it) => send_message::handle(cx, it, queue).await,
        R::SendMessageBatch(it) => send_message_batch::handle(cx, it, queue).await,
        R::SetQueueAttributes(it) => set_queue_attributes::handle(cx, it, queue).await,
        R::StartMessageMoveTask(it) => start_message_move_task::handle(cx, it, queue).await,
        R::TagQueue(it) => tag_queue::handle(cx, it, queue).await,
        R::UntagQueue(it) => untag_queue::handle(cx, it, queue).await,
        R::CreateQueue(_) | R::ListQueues(_) => Err(ApiError::Internal),
    }
}

/// Builds the response to a retried request that has already been applied, using the recorded
/// result of the earlier attempt.
fn replay(request: &Request<'_>, effect: &Effect) -> Result<Response, ApiError> {
    let task = || effect.task.as_ref().ok_or(ApiError::Internal);
    match request {
        Request::CancelMessageMoveTask(_) => cancel_message_move_task::respond(task()?),
        Request::StartMessageMoveTask(request) => {
            let source = parse_arn(required(&request.source_arn, SOURCE_ARN)?, SOURCE_ARN)?;
            start_message_move_task::respond(task()?, &source)
        }
        _ => Ok(Response::empty()),
    }
}

/// Returns the value of a required string parameter. Fails if the parameter is missing or empty.
pub(super) fn required<'a, 'b>(
    value: &'b Option<Text<'a>>,
    parameter: &'static str,
) -> Result<&'b Text<'a>, ApiError> {
    let value = value.as_ref().filter(|text| !text.is_empty());
    value.ok_or_else(|| ApiError::missing(parameter))
}

/// Builds the result for a failed batch entry.
fn failed<'a>(id: Option<Text<'a>>, error: &ApiError) -> BatchResultErrorEntry<'a> {
    BatchResultErrorEntry {
        id,
        sender_fault: Some(error.is_sender_fault()),
        code: Some(Text::from(error.entry_code())),
        message: Some(Text::from(error.to_string())),
    }
}

/// Extracts the result of a single-message operation. Fails unless there is exactly one result.
fn single<T>(results: Vec<T>) -> Result<T, ApiError> {
    let mut results = results.into_iter();
    match (results.next(), results.next()) {
        (Some(result), None) => Ok(result),
        _ => Err(wrong_count()),
    }
}

/// Checks that the backend returned exactly one result for each of the `count` batch entries.
fn expect_count<T>(results: Vec<T>, count: usize) -> Result<Vec<T>, ApiError> {
    match results.len() == count {
        true => Ok(results),
        false => Err(wrong_count()),
    }
}

fn wrong_count() -> ApiError {
    tracing::error!("the backend returned the wrong number of results");
    ApiError::Internal
}
