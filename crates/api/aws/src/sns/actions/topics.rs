//! Actions on topics and their attributes.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;
use squorum_identities::cluster_keys::current_deduplication_key;
use squorum_identities::named_principals;
use squorum_proto::topic as proto;
use squorum_records::TypedRecords;
use squorum_records::{Change, Record};
use squorum_topics::{TopicArn, records};
use squorum_types::Caller;
use squorum_types::service::NewResource;

use super::ActionResult;
use super::tags::{self, Tag};
use crate::protection::{self, KMS_KEY, NO_MASTER_KEY};
use crate::resource_policy;
use crate::sns::Context;
use crate::sns::error::{SnsError, invalid, throttled};
use crate::sns::topic::Topic;
use crate::sns::validation::{delivery_policy, policy, topic_attributes};
use crate::sns::xml::{map, text};

/// Maximum number of subscriptions to delete at a time. A limit is needed because a single change
/// to the record store can modify at most 64 records.
pub(super) const DELETE_BATCH_SIZE: usize = 30;
const DATA_PROTECTION_BYTES_MAX: usize = 30_720;

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct CreateRequest {
    attributes: BTreeMap<String, String>,
    tags: Vec<Tag>,
    data_protection_policy: String,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Request {
    attribute_name: String,
    attribute_value: String,
    data_protection_policy: String,
}

/// Returns the ARN of the topic that a `CreateTopic` request would create.
pub(in crate::sns) fn new_topic_arn(
    caller: &Caller,
    request: &Value,
) -> Result<TopicArn, SnsError> {
    let is_fifo = topic_attributes::is_fifo(request["Attributes"]["FifoTopic"].as_str());
    let is_fifo = is_fifo.map_err(SnsError::in_attributes_parameter)?;
    let name = request["Name"].as_str().unwrap_or_default();
    let arn = TopicArn::new(caller.region.clone(), caller.account.clone(), name);
    let arn = arn.filter(|arn| arn.is_fifo() == is_fifo);
    arn.ok_or_else(|| invalid("Topic Name"))
}

pub(super) async fn create(context: &Context<'_>, mut request: CreateRequest) -> ActionResult {
    request.attributes.remove("FifoTopic");
    let arn = context.topic_arn()?;
    let new = NewResource::Topic {
        arn: &arn.to_string(),
    };
    let _permit = context.service.admit_creation(context.caller, new).await?;
    let deduplication_key = match arn.is_fifo() {
        true => Box::pin(current_deduplication_key(context.service)).await?,
        false => 0,
    };
    let plan = || {
        let existing = context.find_topic()?;
        let mut new = new_topic(context, arn, &request)?;
        let stored = existing.as_ref();
        let key = request.attributes.get(KMS_KEY).map(String::as_str);
        check_kms_key(context, stored, key).map_err(SnsError::in_attributes_parameter)?;
        check_data_protection(context, stored, &request.data_protection_policy)?;
        let Some(existing) = existing else {
            new.record.value.deduplication_key = deduplication_key;
            if arn.is_fifo() {
                let shard = context.service.new_topic_shard(new.id());
                new.record.value.shard = shard.map(|shard| shard.0.into());
            }
            return Ok((new.change(), ()));
        };
        let is_same = |name: &String| {
            topic_attributes::is_same(arn, name, existing.attribute(name), new.attribute(name))
        };
        if !request.attributes.keys().all(is_same) {
            return Err(invalid(
                "Attributes Reason: Topic already exists with different attributes",
            ));
        }
        let known = &existing.record.value.tags;
        if new
            .record
            .value
            .tags
            .iter()
            .any(|(key, value)| known.get(key) != Some(value))
        {
            return Err(invalid(
                "Tags Reason: Topic already exists with different tags",
            ));
        }
        Ok((Change::default(), ()))
    };
    context.service.update(plan).await?;
    Ok(vec![text("TopicArn", arn)])
}

fn new_topic(
    context: &Context<'_>,
    arn: &TopicArn,
    request: &CreateRequest,
) -> Result<Topic, SnsError> {
    let record = Record::new(proto::Topic {
        arn: arn.to_string(),
        id: context.new_id().0.to_vec().into(),
        ..proto::Topic::default()
    });
    let mut topic = Topic {
        arn: arn.clone(),
        record,
        policy: None,
    };
    set_attribute(context, &mut topic, "Policy", &policy::default(arn))?;
    set_attribute(context, &mut topic, "ContentBasedDeduplication", "false")?;
    for (name, value) in &request.attributes {
        set_attribute(context, &mut topic, name, value)
            .map_err(SnsError::in_attributes_parameter)?;
    }
    set_data_protection(&mut topic, &request.data_protection_policy)?;
    tags::add(context, &mut topic, &request.tags)?;
    Ok(topic)
}

/// Deletes a topic and its subscriptions. The subscriptions are deleted in batches, and the topic
/// is deleted together with the last batch. If the request is interrupted, the topic still exists,
/// so the client can retry to finish the deletion.
pub(super) async fn delete(context: &Context<'_>) -> ActionResult {
    let arn = context.topic_arn()?;
    let plan = || {
        let Some(topic) = context.find_topic()? else {
            return Ok::<_, SnsError>((Change::default(), true));
        };
        let subscriptions = records::subscriptions_of(context.service, arn)?;
        let is_last = subscriptions.len() <= DELETE_BATCH_SIZE;
        let mut change = match is_last {
            true => Change::default().delete(
                &records::topic(&topic.record.value.arn),
                topic.record.revision,
            ),
            false => topic.change(),
        };
        for subscription in subscriptions.iter().take(DELETE_BATCH_SIZE) {
            change = records::remove_subscription(change, arn, subscription);
        }
        Ok((change, is_last))
    };
    for _ in 0..=records::SUBSCRIPTIONS_MAX / DELETE_BATCH_SIZE {
        if context.service.update(&plan).await? {
            return Ok(Vec::new());
        }
    }
    Err(throttled())
}

pub(super) fn get(context: &Context<'_>) -> ActionResult {
    let topic = context.topic()?;
    let mut subscriptions = records::subscriptions_of(context.service, &topic.arn)?;
    subscriptions.retain(|it| !records::has_expired(it, context.service.now()));
    let total = subscriptions.len();
    subscriptions.retain(|it| !it.is_deactivated);
    let pending = subscriptions
        .iter()
        .filter(|it| records::is_pending(it))
        .count();
    let always = [
        ("TopicArn", topic.arn.to_string()),
        ("Owner", topic.arn.account.to_string()),
        ("DisplayName", topic.attribute("DisplayName").to_owned()),
        (
            "Policy",
            resource_policy::normalized(topic.current_policy(context.service)?, &topic.arn.region),
        ),
        (
            "EffectiveDeliveryPolicy",
            delivery_policy::effective(topic.attribute("DeliveryPolicy")),
        ),
        (
            "SubscriptionsConfirmed",
            (subscriptions.len() - pending).to_string(),
        ),
        ("SubscriptionsPending", pending.to_string()),
        (
            "SubscriptionsDeleted",
            (total - subscriptions.len()).to_string(),
        ),
    ];
    let fifo = topic
        .arn
        .is_fifo()
        .then(|| ("FifoTopic", "true".to_owned()));
    let mut attributes = topic.record.value.attributes;
    attributes.extend(
        always
            .into_iter()
            .chain(fifo)
            .map(|(name, value)| (name.to_owned(), value)),
    );
    Ok(vec![map("Attributes", attributes)])
}

pub(super) async fn set(context: &Context<'_>, request: Request) -> ActionResult {
    let edit = |topic: &mut Topic| {
        if request.attribute_name == KMS_KEY {
            check_kms_key(context, Some(topic), Some(&request.attribute_value))?;
        }
        set_attribute(
            context,
            topic,
            &request.attribute_name,
            &request.attribute_value,
        )?;
        let subscriptions = records::subscriptions_of(context.service, &topic.arn)?;
        if topic.has_large_messages() && subscriptions.iter().any(records::is_http) {
            return Err(invalid(
                "MaximumMessageSize: must not exceed 262144 if the topic has HTTP subscriptions",
            ));
        }
        match subscriptions.len() <= topic.subscriptions_max() {
            true => Ok(()),
            false => Err(invalid(
                "MaximumMessageSize: the topic has more than 100 subscriptions",
            )),
        }
    };
    context.edit(edit).await
}

pub(super) fn set_attribute(
    context: &Context<'_>,
    topic: &mut Topic,
    name: &str,
    value: &str,
) -> Result<(), SnsError> {
    let value = topic_attributes::validate(&topic.arn, name, value)?;
    topic_attributes::check_transition(name, topic.attribute(name), &value)?;
    let stored = &mut topic.record.value;
    if name == "Policy" && context.call.requester().has_policies() {
        stored.principals = named_principals::bind(context.service, &value)?;
    }
    match value.is_empty() {
        true => stored.attributes.remove(name),
        false => stored.attributes.insert(name.to_owned(), value),
    };
    Ok(())
}

pub(super) fn get_data_protection(context: &Context<'_>) -> ActionResult {
    let topic = context.topic()?;
    Ok(vec![text(
        "DataProtectionPolicy",
        topic.record.value.data_protection_policy,
    )])
}

pub(super) async fn put_data_protection(context: &Context<'_>, request: Request) -> ActionResult {
    let edit = |topic: &mut Topic| {
        check_data_protection(context, Some(topic), &request.data_protection_policy)?;
        set_data_protection(topic, &request.data_protection_policy)
    };
    context.edit(edit).await
}

fn check_kms_key(
    context: &Context<'_>,
    topic: Option<&Topic>,
    key: Option<&str>,
) -> Result<(), SnsError> {
    match protection::rejects_kms_key(context.call, topic.map(|it| it.attribute(KMS_KEY)), key) {
        true => Err(invalid(format_args!("{KMS_KEY}: {NO_MASTER_KEY}"))),
        false => Ok(()),
    }
}

fn check_data_protection(
    context: &Context<'_>,
    topic: Option<&Topic>,
    policy: &str,
) -> Result<(), SnsError> {
    let stored = topic.map_or("", |it| &it.record.value.data_protection_policy);
    match protection::rejects(context.call, stored, policy) {
        true => Err(invalid(
            "DataProtectionPolicy Reason: Squorum does not inspect messages, so the policy would \
             protect nothing. Remove the policy.",
        )),
        false => Ok(()),
    }
}

/// Stores a data protection policy. The policy is returned to clients, but it is never applied to
/// messages.
fn set_data_protection(topic: &mut Topic, policy: &str) -> Result<(), SnsError> {
    let is_json = || policy.is_empty() || squorum_topics::json::is_valid(policy);
    if policy.len() > DATA_PROTECTION_BYTES_MAX || !is_json() {
        return Err(invalid(
            "DataProtectionPolicy Reason: must be valid JSON of at most 30720 bytes",
        ));
    }
    topic.record.value.data_protection_policy = policy.to_owned();
    Ok(())
}
