use squorum_aws_protocol::Response;

use super::{expect_count, failed};
use crate::shape::Text;
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::{
    DeleteMessageBatchRequest, DeleteMessageBatchRequestEntry, DeleteMessageBatchResult,
    DeleteMessageBatchResultEntry,
};
use crate::sqs::validation::{Batch, check_batch};

impl Batch for DeleteMessageBatchRequestEntry<'_> {
    const ENTRY: &'static str = "DeleteMessageBatchRequestEntry";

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
    request: DeleteMessageBatchRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let entries = check_batch(request.entries)?;
    let handle_of = |entry: &DeleteMessageBatchRequestEntry<'_>| {
        entry.receipt_handle.as_deref().unwrap_or("").to_owned()
    };
    let handles = entries.iter().map(handle_of).collect();
    let deleted = context
        .service
        .delete(context.caller, queue, handles)
        .await?;
    let deleted = expect_count(deleted, entries.len())?;
    let mut result = DeleteMessageBatchResult::default();
    for (entry, deleted) in entries.into_iter().zip(deleted) {
        match deleted {
            Ok(()) => {
                let entry = DeleteMessageBatchResultEntry { id: entry.id };
                result.successful.items.push(entry);
            }
            Err(error) => {
                let error = ApiError::from_message_error(error, &handle_of(&entry), 0);
                result.failed.items.push(failed(entry.id, &error));
            }
        }
    }
    Ok(Response::json_of_size(&result, 512)?)
}
