use squorum_aws_protocol::Response;

use super::paging::Paging;
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::{ListDeadLetterSourceQueuesRequest, ListDeadLetterSourceQueuesResult};

pub(super) async fn handle(
    context: &Context<'_>,
    request: ListDeadLetterSourceQueuesRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let paging = Paging::new(request.max_results, request.next_token.as_deref())?;
    let page = paging.page.clone();
    let service = context.service;
    let found = service.list_dead_letter_sources(context.caller, queue, page);
    let (queue_urls, next_token) = paging.render(context, &queue.account, &found.await?);
    Ok(Response::json(&ListDeadLetterSourceQueuesResult {
        queue_urls,
        next_token,
    })?)
}
