use squorum_aws_protocol::Response;

use super::required;
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::AddPermissionRequest;
use crate::sqs::validation;

pub(super) async fn handle(
    context: &Context<'_>,
    request: AddPermissionRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let label = required(&request.label, "Label")?;
    let accounts = request.aws_account_ids.unwrap_or_default();
    let actions = request.actions.unwrap_or_default();
    let permission = validation::check_permission(label, &accounts, &actions)?;
    let service = context.service;
    let added = service.add_permission(context.caller, queue, permission);
    added.await?;
    Ok(Response::empty())
}
