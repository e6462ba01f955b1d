use squorum_aws_protocol::Response;

use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::GetQueueUrlResult;

pub(super) async fn handle(context: &Context<'_>, queue: &Queue) -> Result<Response, ApiError> {
    let queue_url = Some(context.queue_url(&queue.account, &queue.name).into());
    Ok(Response::json(&GetQueueUrlResult { queue_url })?)
}
