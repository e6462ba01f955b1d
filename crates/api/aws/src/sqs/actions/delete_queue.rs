use squorum_aws_protocol::Response;

use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;

pub(super) async fn handle(context: &Context<'_>, queue: &Queue) -> Result<Response, ApiError> {
    context.service.delete_queue(context.caller, queue).await?;
    Ok(Response::empty())
}
