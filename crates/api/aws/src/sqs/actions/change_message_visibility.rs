use squorum_aws_protocol::Response;
use squorum_types::service::ChangeVisibilityEntry;

use super::{required, single};
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::ChangeMessageVisibilityRequest;
use crate::sqs::validation::check_new_visibility;

pub(super) async fn handle(
    context: &Context<'_>,
    request: ChangeMessageVisibilityRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let handle = required(&request.receipt_handle, "ReceiptHandle")?;
    let seconds = check_new_visibility(request.visibility_timeout)?;
    let seconds = seconds.ok_or_else(|| ApiError::missing("VisibilityTimeout"))?;
    let entries = vec![ChangeVisibilityEntry {
        handle: handle.as_str().to_owned(),
        visibility_timeout_seconds: seconds,
        error: context.reported_error()?,
    }];
    let changed = context
        .service
        .change_visibility(context.caller, queue, entries);
    let changed = single(changed.await?)?;
    changed.map_err(|error| ApiError::from_message_error(error, handle, i64::from(seconds)))?;
    Ok(Response::empty())
}
