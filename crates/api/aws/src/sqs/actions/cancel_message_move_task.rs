use squorum_aws_protocol::Response;
use squorum_types::service::MoveTask;

use super::move_task::TaskHandle;
use super::required;
use crate::shape::Integer;
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::{CancelMessageMoveTaskRequest, CancelMessageMoveTaskResult};

pub(super) async fn handle(
    context: &Context<'_>,
    request: CancelMessageMoveTaskRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let handle = TaskHandle::decode(required(&request.task_handle, "TaskHandle")?)?;
    let id = handle.id().ok_or(ApiError::TaskDoesNotExist)?;
    respond(
        &context
            .service
            .cancel_move(context.caller, queue, id)
            .await?,
    )
}

pub(super) fn respond(task: &MoveTask) -> Result<Response, ApiError> {
    Ok(Response::json(&CancelMessageMoveTaskResult {
        approximate_number_of_messages_moved: Some(Integer::from(task.moved)),
    })?)
}
