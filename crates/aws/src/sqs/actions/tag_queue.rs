use crate::backend::Backend;

use crate::access::RequestTags;
use crate::protocol::Response;
use crate::sqs::context::Context;
use crate::sqs::error::ApiError;
use crate::sqs::generated::TagQueueRequest;
use crate::sqs::validation;

pub(super) async fn handle<S: Backend>(
    context: &Context<'_, S>,
    request: TagQueueRequest<'_>,
) -> Result<Response, ApiError> {
    let tags = request.tags.filter(|tags| !tags.is_empty());
    let tags = tags.ok_or_else(|| ApiError::missing("Tags"))?;
    let pairs: Vec<_> = tags
        .entries
        .iter()
        .map(|(key, value)| (&**key, &**value))
        .collect();
    let queue = context.queue_to_tag(request.queue_url.as_ref(), RequestTags::Given(&pairs));
    let Some(queue) = queue.await? else {
        return Ok(Response::empty());
    };
    let tags = validation::check_tags(&queue.name, &tags)?;
    context.check_tag_case(&tags, Some(&queue))?;
    let tagged = context.service.tag_queue(context.caller, &queue, tags);
    tagged.await?;
    Ok(Response::empty())
}
