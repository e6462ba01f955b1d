use squorum_aws_protocol::Response;
use squorum_types::QueueAttributes;

use crate::protection::rejects_kms_key;
use crate::sqs::authorize::Source;
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::SetQueueAttributesRequest;
use crate::sqs::validation;

pub(super) async fn handle(
    context: &Context<'_>,
    request: SetQueueAttributesRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    // If no attributes are given, AWS reports the missing parameter by its Query protocol name.
    let given = request.attributes.filter(|given| !given.is_empty());
    let attributes = given.ok_or_else(|| ApiError::missing("Attribute.Name"))?;
    let mut changes = validation::check_attribute_changes(queue, &attributes)?;
    let stored = queue.attributes.kms_master_key_id.as_deref();
    let key = changes
        .kms_master_key_id
        .as_ref()
        .and_then(Option::as_deref);
    if rejects_kms_key(context.call, stored, key) {
        return Err(ApiError::no_master_key());
    }
    // Switching to SQS-managed encryption removes the queue's KMS settings.
    if changes.sqs_managed_sse_enabled == Some(true) && stored.is_some() {
        changes.kms_master_key_id.get_or_insert(None);
        let reuse_period = &mut changes.kms_data_key_reuse_period_seconds;
        reuse_period.get_or_insert(QueueAttributes::KMS_REUSE_SECONDS_DEFAULT);
    }
    if let Some(Some(redrive)) = &changes.redrive_policy {
        context
            .authorize_redrive(Source::Existing(queue), &redrive.target)
            .await?;
    }
    let policy = changes.policy.as_ref().and_then(Option::as_deref);
    changes.policy_principals = context.bind_principals(policy)?;
    let set = context
        .service
        .set_queue_attributes(context.caller, queue, changes);
    set.await?;
    Ok(Response::empty())
}
