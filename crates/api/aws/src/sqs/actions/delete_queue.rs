use crate::backend::Backend;
use crate::protocol::Response;
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;

pub(super) async fn handle<S: Backend>(
    context: &Context<'_, S>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    context.service.delete_queue(context.caller, queue).await?;
    Ok(Response::empty())
}
