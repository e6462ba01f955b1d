use squorum_aws_protocol::Response;

use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::UntagQueueRequest;
use crate::sqs::validation;

pub(super) async fn handle(
    context: &Context<'_>,
    request: UntagQueueRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let keys = request.tag_keys.unwrap_or_default();
    let keys = validation::check_tag_keys(&keys)?;
    context.check_removed_controls(queue, &keys).await?;
    let untagged = context.service.untag_queue(context.caller, queue, keys);
    untagged.await?;
    Ok(Response::empty())
}
