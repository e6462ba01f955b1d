use squorum_aws_protocol::Response;
use squorum_identities::named_principals::effective_for_queue;
use squorum_pipeline::AccessError;
use squorum_types::service::{QueueCounters, QueueDescription};
use squorum_types::{DeduplicationScope, FifoThroughputLimit, QueueAttributes, RedrivePolicy};

use crate::resource_policy;
use crate::shape::{List, Text};
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::{
    GetQueueAttributesRequest, GetQueueAttributesResult, QueueAttributeName,
};

const COUNTERS: [QueueAttributeName; 3] = [
    QueueAttributeName::ApproximateNumberOfMessages,
    QueueAttributeName::ApproximateNumberOfMessagesDelayed,
    QueueAttributeName::ApproximateNumberOfMessagesNotVisible,
];

pub(super) async fn handle(
    context: &Context<'_>,
    request: GetQueueAttributesRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let names = requested(&request.attribute_names.unwrap_or_default())?;
    if names.is_empty() {
        return Ok(Response::json(&GetQueueAttributesResult::default())?);
    }
    let (service, caller) = (context.service, context.caller);
    // Only the counters need the queue's shards.
    let mut described = match COUNTERS.iter().any(|counter| names.contains(counter)) {
        true => service.describe_queue(caller, queue).await?,
        false => QueueDescription {
            info: (*service.current_queue(caller, queue).await?).clone(),
            counters: QueueCounters::default(),
        },
    };
    let info = &mut described.info;
    if context.call.requester().has_policies() {
        let policy = effective_for_queue(context.service, info);
        info.attributes.policy = policy.map_err(AccessError::from)?;
    }
    let attributes = names.into_iter().filter_map(|name| {
        let value = value_of(name, &described)?;
        Some((Text::from(name.as_str()), Text::from(value)))
    });
    let attributes: Vec<_> = attributes.collect();
    Ok(Response::json(&GetQueueAttributesResult {
        attributes: attributes.into(),
    })?)
}

/// Parses the requested attribute names and returns them sorted, without duplicates.
fn requested(names: &List<Text<'_>>) -> Result<Vec<QueueAttributeName>, ApiError> {
    let mut requested = Vec::new();
    for name in &names.items {
        match QueueAttributeName::parse(name) {
            Some(name) => requested.push(name),
            None if name.as_str() == "All" => requested.extend(QueueAttributeName::ALL),
            None => return Err(ApiError::unknown_attribute(name)),
        }
    }
    requested.sort_unstable();
    requested.dedup();
    Ok(requested)
}

/// Formats an attribute's value as AWS does. Returns `None` if the attribute is not set on the
/// queue.
fn value_of(name: QueueAttributeName, described: &QueueDescription) -> Option<String> {
    use QueueAttributeName as N;
    let info = &described.info;
    let attributes = &info.attributes;
    let counters = &described.counters;
    let fifo = attributes.fifo.as_ref();
    Some(match name {
        N::ApproximateNumberOfMessages => counters.visible.to_string(),
        N::ApproximateNumberOfMessagesDelayed => counters.delayed.to_string(),
        N::ApproximateNumberOfMessagesNotVisible => counters.in_flight.to_string(),
        N::CreatedTimestamp => info.created_at.as_seconds().to_string(),
        N::LastModifiedTimestamp => info.modified_at.as_seconds().to_string(),
        N::QueueArn => info.arn().to_string(),
        N::DelaySeconds => attributes.delay_seconds.to_string(),
        N::MaximumMessageSize => attributes.maximum_message_bytes.to_string(),
        N::MessageRetentionPeriod => attributes.message_retention_seconds.to_string(),
        N::ReceiveMessageWaitTimeSeconds => {
            attributes.receive_message_wait_time_seconds.to_string()
        }
        N::VisibilityTimeout => attributes.visibility_timeout_seconds.to_string(),
        N::Policy => resource_policy::normalized(attributes.policy.clone()?, &info.region),
        N::KmsMasterKeyId => attributes.kms_master_key_id.clone()?,
        N::KmsDataKeyReusePeriodSeconds => reuse_period(attributes)?,
        N::SqsManagedSseEnabled => attributes.sqs_managed_sse_enabled.to_string(),
        N::FifoQueue => fifo.map(|_| "true".to_owned())?,
        N::ContentBasedDeduplication => fifo?.content_based_deduplication.to_string(),
        N::DeduplicationScope => match fifo?.deduplication_scope {
            DeduplicationScope::Queue => "queue".to_owned(),
            DeduplicationScope::MessageGroup => "messageGroup".to_owned(),
        },
        N::FifoThroughputLimit => match fifo?.fifo_throughput_limit {
            FifoThroughputLimit::PerQueue => "perQueue".to_owned(),
            FifoThroughputLimit::PerMessageGroupId => "perMessageGroupId".to_owned(),
        },
        N::RedrivePolicy => redrive_policy(attributes.redrive_policy.as_ref()?),
        N::RedriveAllowPolicy => attributes.redrive_allow_policy.as_ref()?.text.clone(),
    })
}

/// Formats a redrive policy as AWS does, with `maxReceiveCount` as a number even if it was
/// submitted as a string.
fn redrive_policy(policy: &RedrivePolicy) -> String {
    format!(
        r#"{{"deadLetterTargetArn":"{}","maxReceiveCount":{}}}"#,
        policy.target, policy.receives_max
    )
}

/// Formats the `KmsDataKeyReusePeriodSeconds` attribute.
///
/// Returns `None` if the queue has no KMS key and the reuse period is equal to the default. AWS
/// omits the attribute in that case, even if the client explicitly set it to the default value.
fn reuse_period(attributes: &QueueAttributes) -> Option<String> {
    let seconds = attributes.kms_data_key_reuse_period_seconds;
    let is_default = seconds == QueueAttributes::KMS_REUSE_SECONDS_DEFAULT;
    let is_shown = attributes.kms_master_key_id.is_some() || !is_default;
    is_shown.then(|| seconds.to_string())
}
