use squorum_aws_protocol::Response;
use squorum_types::service::{Authorized, ListQueues};

use super::paging::Paging;
use crate::shape::Text;
use crate::sqs::context::Context;
use crate::sqs::error::ApiError;
use crate::sqs::generated::{ListQueuesRequest, ListQueuesResult};

pub(super) async fn handle(
    context: &Context<'_>,
    request: ListQueuesRequest<'_>,
    allowed: Authorized<()>,
) -> Result<Response, ApiError> {
    let paging = Paging::new(request.max_results, request.next_token.as_deref())?;
    let prefix = request.queue_name_prefix.map(Text::into_string);
    let list = ListQueues {
        prefix: prefix.unwrap_or_default(),
        page: paging.page.clone(),
    };
    let list = allowed.map(|()| list);
    let found = context.service.list_queues(context.caller, list).await?;
    let (queue_urls, next_token) = paging.render(context, &context.caller.account, &found);
    Ok(Response::json(&ListQueuesResult {
        queue_urls,
        next_token,
    })?)
}
