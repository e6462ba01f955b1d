use squorum_aws_protocol::Response;

use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::TagQueueRequest;
use crate::sqs::validation;

pub(super) async fn handle(
    context: &Context<'_>,
    request: TagQueueRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let tags = request.tags.unwrap_or_default();
    let mut tags = validation::check_tags(&queue.name, &tags)?;
    context.check_tag_case(&tags, Some(queue))?;
    context.check_new_controls(queue, &mut tags).await?;
    let tagged = context.service.tag_queue(context.caller, queue, tags);
    tagged.await?;
    Ok(Response::empty())
}
