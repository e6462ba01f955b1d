use squorum_aws_protocol::Response;
use squorum_types::PermissionError;
use squorum_types::service::ServiceError;

use super::required;
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::RemovePermissionRequest;
use crate::sqs::validation;

pub(super) async fn handle(
    context: &Context<'_>,
    request: RemovePermissionRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let label = validation::check_label(required(&request.label, "Label")?)?;
    let service = context.service;
    let removed = service.remove_permission(context.caller, queue, label);
    match removed.await {
        Err(ServiceError::PermissionRejected {
            label,
            rejection: PermissionError::LabelMissing,
        }) if queue.attributes.policy.is_some() => {
            let reason = "can't find label on existing policy.";
            Err(ApiError::invalid(label, "Label", reason))
        }
        removed => Ok(removed.map(|()| Response::empty())?),
    }
}
