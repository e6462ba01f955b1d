use squorum_aws_protocol::Response;

use super::{required, single};
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::DeleteMessageRequest;

pub(super) async fn handle(
    context: &Context<'_>,
    request: DeleteMessageRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let handle = required(&request.receipt_handle, "ReceiptHandle")?;
    let handles = vec![handle.as_str().to_owned()];
    let deleted = context
        .service
        .delete(context.caller, queue, handles)
        .await?;
    single(deleted)?.map_err(|error| ApiError::from_message_error(error, handle, 0))?;
    Ok(Response::empty())
}
