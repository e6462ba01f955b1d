use squorum_aws_protocol::Response;

use crate::shape::Text;
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::ListQueueTagsResult;

pub(super) async fn handle(context: &Context<'_>, queue: &Queue) -> Result<Response, ApiError> {
    let tags = context.service.list_queue_tags(context.caller, queue);
    let tags = tags.await?.into_iter();
    let tags: Vec<_> = tags
        .map(|(key, value)| (Text::from(key), Text::from(value)))
        .collect();
    Ok(Response::json(&ListQueueTagsResult { tags: tags.into() })?)
}
