use std::sync::Arc;

use squorum_aws_protocol::Response;
use squorum_types::Caller;
use squorum_types::service::Authorized;
use squorum_types::service::{CreateQueue, NewResource, QueueInfo, ServiceError};

use super::required;
use crate::protection::rejects_kms_key;
use crate::resource_policy::are_equivalent;
use crate::sqs::authorize::Source;
use crate::sqs::context::Context;
use crate::sqs::error::ApiError;
use crate::sqs::generated::{CreateQueueRequest, CreateQueueResult};
use crate::sqs::validation;

const POLICY: &str = "Policy";

pub(super) async fn handle(
    context: &Context<'_>,
    request: CreateQueueRequest<'_>,
    allowed: Authorized<()>,
) -> Result<Response, ApiError> {
    let name = required(&request.queue_name, "QueueName")?;
    let attributes = request.attributes.unwrap_or_default();
    let tags = request.tags.unwrap_or_default();
    let mut create = validation::create_queue(&context.caller.region, name, &attributes, &tags)?;
    if let Some(redrive) = &create.attributes.redrive_policy {
        context
            .authorize_redrive(Source::New(&create), &redrive.target)
            .await?;
    }
    let key = create.attributes.kms_master_key_id.as_deref();
    if rejects_kms_key(context.call, None, key) {
        Box::pin(check_key_is_stored(context, &create)).await?;
    }
    context.check_initial_controls(&mut create).await?;
    let policy = create.attributes.policy.as_deref();
    context.check_tag_case(&create.tags, None)?;
    let new = NewResource::Queue(&create.name);
    let _permit = context.service.admit_creation(context.caller, new).await?;
    create.attributes.policy_principals = context
        .bind_principals_for_new_queue(&create.name, policy)
        .await?;
    let create = allowed.map(|()| create);
    let created = context.service.create_queue(context.caller, create.clone());
    let queue = match created.await {
        Err(ServiceError::QueueNameExists { attribute: POLICY }) => {
            Box::pin(retry_with_stored_policy(context, create)).await?
        }
        created => created?,
    };
    let queue_url = Some(context.queue_url(&queue.account, &queue.name).into());
    Ok(Response::json(&CreateQueueResult { queue_url })?)
}

/// Fails unless the queue exists with the request's `KmsMasterKeyId`.
async fn check_key_is_stored(context: &Context<'_>, create: &CreateQueue) -> Result<(), ApiError> {
    let (service, caller) = (context.service, context.caller);
    service.catch_up().await?;
    let found = service.find_queue(caller, &caller.account, &create.name);
    match found.await {
        Ok(it) if it.attributes.kms_master_key_id == create.attributes.kms_master_key_id => Ok(()),
        Ok(_) | Err(ServiceError::QueueDoesNotExist) => Err(ApiError::no_master_key()),
        Err(error) => Err(error.into()),
    }
}

/// Retries a `CreateQueue` request that failed because the existing queue has a different policy.
///
/// The metadata state machine compares policies as strings, so it reports a mismatch even if two
/// policies differ only in notation. If the policies are equivalent, we repeat the request with the
/// stored policy's exact text. The state machine can then go on to compare the remaining
/// attributes.
async fn retry_with_stored_policy(
    context: &Context<'_>,
    create: Authorized<CreateQueue>,
) -> Result<Arc<QueueInfo>, ServiceError> {
    // Clear the attempt ID. Otherwise, the new command would be mistaken for a retry of the one
    // that just failed.
    let caller = &Caller {
        attempt: None,
        ..context.caller.clone()
    };
    let existing = context
        .service
        .find_queue(caller, &caller.account, &create.name);
    let stored = existing.await?.attributes.policy.clone();
    let policies = stored.as_deref().zip(create.attributes.policy.as_deref());
    if !policies.is_some_and(|(stored, given)| are_equivalent(stored, given, &caller.region)) {
        return Err(ServiceError::QueueNameExists { attribute: POLICY });
    }
    let create = create.map(|mut create| {
        create.specified.policy = Some(stored);
        create
    });
    context.service.create_queue(caller, create).await
}
