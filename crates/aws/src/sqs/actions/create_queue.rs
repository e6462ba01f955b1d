use crate::backend::Backend;

use super::required;
use crate::protocol::Response;
use crate::sqs::context::Context;
use crate::sqs::error::ApiError;
use crate::sqs::generated::{CreateQueueRequest, CreateQueueResult};
use crate::sqs::validation;

pub(super) async fn handle<S: Backend>(
    context: &Context<'_, S>,
    request: CreateQueueRequest<'_>,
) -> Result<Response, ApiError> {
    let name = required(&request.queue_name, "QueueName")?;
    let attributes = request.attributes.unwrap_or_default();
    let tags = request.tags.unwrap_or_default();
    let allowed = context.authorize_new(name, &tags)?;
    let create = validation::create_queue(&context.caller.region, name, &attributes, &tags)?;
    context
        .authorize_redrive(create.attributes.redrive_policy.as_ref())
        .await?;
    let policy = create.attributes.policy.as_deref();
    context.check_tag_case(&create.tags, None)?;
    context.note_principals_of_new(&create.name, policy).await?;
    let create = allowed.map(|()| create);
    let queue = context.service.create_queue(context.caller, create).await?;
    let queue_url = Some(context.queue_url(&queue).into());
    Ok(Response::json(&CreateQueueResult { queue_url })?)
}
