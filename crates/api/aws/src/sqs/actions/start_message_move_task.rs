use squorum_aws_protocol::Response;
use squorum_types::QueueArn;
use squorum_types::service::{MoveTask, StartMove};

use super::move_task::{TaskHandle, parse_arn};
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::{StartMessageMoveTaskRequest, StartMessageMoveTaskResult};
use crate::sqs::validation::check_moves_per_second;

const DESTINATION_ARN: &str = "DestinationArn";

pub(super) async fn handle(
    context: &Context<'_>,
    request: StartMessageMoveTaskRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let mut start = check_start_move(&request)?;
    match &start.destination {
        Some(destination) => {
            check_destination(destination, &queue.arn())?;
            context.authorize_destination(destination).await?;
        }
        None => start.allowed_destinations = context.authorize_sources(queue).await?,
    }
    let task = context.service.start_move(context.caller, queue, start);
    respond(&task.await?, &queue.arn())
}

pub(super) fn respond(task: &MoveTask, source: &QueueArn) -> Result<Response, ApiError> {
    let task_handle = Some(TaskHandle::new(task.id, source).encode()?.into());
    Ok(Response::json(&StartMessageMoveTaskResult { task_handle })?)
}

pub(in crate::sqs) fn check_start_move(
    request: &StartMessageMoveTaskRequest<'_>,
) -> Result<StartMove, ApiError> {
    let destination = request.destination_arn.as_deref();
    let destination = destination.filter(|text| !text.is_empty());
    let destination = destination.map(|text| parse_arn(text, DESTINATION_ARN));
    Ok(StartMove {
        destination: destination.transpose()?,
        allowed_destinations: None,
        messages_per_second_max: check_moves_per_second(request.max_number_of_messages_per_second)?,
    })
}

fn check_destination(destination: &QueueArn, source: &QueueArn) -> Result<(), ApiError> {
    if destination == source {
        let rejection = "Source queue arn and destination queue arn cannot be the same.";
        Err(ApiError::ParameterRejected(rejection))
    } else if destination.name.is_fifo() != source.name.is_fifo() {
        let rejection = "The source queue and destination queue must be of the same queue type.";
        Err(ApiError::ParameterRejected(rejection))
    } else if destination.region != source.region {
        let parameter = DESTINATION_ARN;
        Err(ApiError::ResourceDoesNotExist { parameter })
    } else {
        Ok(())
    }
}
