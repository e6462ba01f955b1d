use squorum_aws_protocol::Response;
use squorum_types::service::ChangeVisibilityEntry;

use super::{expect_count, failed};
use crate::shape::Text;
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::{
    ChangeMessageVisibilityBatchRequest, ChangeMessageVisibilityBatchRequestEntry,
    ChangeMessageVisibilityBatchResult, ChangeMessageVisibilityBatchResultEntry,
};
use crate::sqs::validation::{Batch, check_batch, check_new_visibility};

impl Batch for ChangeMessageVisibilityBatchRequestEntry<'_> {
    const ENTRY: &'static str = "ChangeMessageVisibilityBatchRequestEntry";

    fn id(&self) -> Option<&Text<'_>> {
        self.id.as_ref()
    }

    fn missing(&self) -> Option<&'static str> {
        let handle = self.receipt_handle.as_deref().unwrap_or("");
        handle.is_empty().then_some("ReceiptHandle")
    }
}

pub(super) async fn handle(
    context: &Context<'_>,
    request: ChangeMessageVisibilityBatchRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let entries = check_batch(request.entries)?;
    let mut result = ChangeMessageVisibilityBatchResult::default();
    let mut ids = Vec::with_capacity(entries.len());
    let mut changes = Vec::with_capacity(entries.len());
    let error = context.reported_error()?;
    for entry in entries {
        match check(&entry, error.clone()) {
            Ok(change) => {
                ids.push(entry.id);
                changes.push(change);
            }
            Err(error) => result.failed.items.push(failed(entry.id, &error)),
        }
    }
    if changes.is_empty() {
        return Ok(Response::json(&result)?);
    }
    let sent = changes.clone();
    let changed = context
        .service
        .change_visibility(context.caller, queue, sent)
        .await?;
    let changed = expect_count(changed, ids.len())?;
    for ((id, change), changed) in ids.into_iter().zip(changes).zip(changed) {
        match changed {
            Ok(()) => {
                let entry = ChangeMessageVisibilityBatchResultEntry { id };
                result.successful.items.push(entry);
            }
            Err(error) => {
                let seconds = i64::from(change.visibility_timeout_seconds);
                let error = ApiError::from_message_error(error, &change.handle, seconds);
                result.failed.items.push(failed(id, &error));
            }
        }
    }
    Ok(Response::json_of_size(&result, 512)?)
}

fn check(
    entry: &ChangeMessageVisibilityBatchRequestEntry<'_>,
    error: Option<String>,
) -> Result<ChangeVisibilityEntry, ApiError> {
    let seconds = check_new_visibility(entry.visibility_timeout)?;
    let visibility_timeout_seconds = seconds.ok_or(ApiError::MissingEntryParameter {
        parameter: "VisibilityTimeout",
    })?;
    let handle = entry.receipt_handle.as_deref().unwrap_or("").to_owned();
    Ok(ChangeVisibilityEntry {
        handle,
        visibility_timeout_seconds,
        error,
    })
}
