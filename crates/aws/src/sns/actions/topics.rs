//! Topics and their attributes.

use std::collections::BTreeMap;

use serde::Deserialize;
use squorum_identities::{Change, Record};
use squorum_proto::topic as proto;
use squorum_topics::{TopicArn, records};

use super::Answer;
use super::tags::{self, Tag};
use crate::access::RequestTags;
use crate::backend::Backend;
use crate::sns::call::Wish;
use crate::sns::error::{SnsError, invalid, throttled};
use crate::sns::topic::Topic;
use crate::sns::validation::{delivery_policy, policy, topic_attributes};
use crate::sns::xml::{map, text};
use crate::sns::{Action, Call};
use crate::{named_principals, resource_policy};

/// Subscriptions that one change removes: it names 64 records at most.
pub(super) const REMOVED_MAX: usize = 30;
const DATA_PROTECTION_BYTES_MAX: usize = 30_720;

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Creation {
    name: String,
    attributes: BTreeMap<String, String>,
    tags: Vec<Tag>,
    data_protection_policy: String,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Request {
    #[serde(alias = "ResourceArn")]
    topic_arn: String,
    attribute_name: String,
    attribute_value: String,
    data_protection_policy: String,
}

pub(super) async fn create(call: &Call<'_, impl Backend>, mut request: Creation) -> Answer {
    let is_fifo = topic_attributes::is_fifo(request.attributes.remove("FifoTopic").as_deref());
    let is_fifo = is_fifo.map_err(SnsError::among_attributes)?;
    let arn = TopicArn::new(
        call.caller.region.clone(),
        call.caller.account.clone(),
        &request.name,
    );
    let arn = arn
        .filter(|arn| arn.is_fifo() == is_fifo)
        .ok_or_else(|| invalid("Topic Name"))?;
    let pairs = tags::pairs(&request.tags);
    let wish = |action: Action| Wish {
        tags: RequestTags::Given(&pairs),
        ..action.into()
    };
    let plan = || {
        let existing = call.find(&arn, wish(Action::CreateTopic))?;
        if !pairs.is_empty() {
            call.authorize(&arn, existing.as_ref(), wish(Action::TagResource))?;
        }
        let new = new_topic(call, &arn, &request)?;
        let Some(existing) = existing else {
            return Ok((new.change(), ()));
        };
        let is_same = |name: &String| {
            topic_attributes::is_same(&arn, name, existing.attribute(name), new.attribute(name))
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
    call.change(plan).await?;
    Ok(vec![text("TopicArn", arn)])
}

fn new_topic(
    call: &Call<'_, impl Backend>,
    arn: &TopicArn,
    request: &Creation,
) -> Result<Topic, SnsError> {
    let record = Record::new(proto::Topic {
        arn: arn.to_string(),
        id: call.new_id().0.to_vec().into(),
        ..proto::Topic::default()
    });
    let mut topic = Topic {
        arn: arn.clone(),
        record,
        policy: None,
    };
    set_attribute(call, &mut topic, "Policy", &policy::default(arn))?;
    set_attribute(call, &mut topic, "ContentBasedDeduplication", "false")?;
    for (name, value) in &request.attributes {
        set_attribute(call, &mut topic, name, value).map_err(SnsError::among_attributes)?;
    }
    set_data_protection(&mut topic, &request.data_protection_policy)?;
    tags::add(call, &mut topic, &request.tags)?;
    Ok(topic)
}

/// The topic goes with the last of its subscriptions, so that a call that is repeated finishes the work.
pub(super) async fn delete(call: &Call<'_, impl Backend>, request: Request) -> Answer {
    let arn = call.topic_arn(&request.topic_arn)?;
    let plan = || {
        let Some(topic) = call.find(&arn, Action::DeleteTopic)? else {
            return Ok((Change::default(), true));
        };
        let subscriptions = records::subscriptions_of(call.service, &arn)?;
        let is_last = subscriptions.len() <= REMOVED_MAX;
        let mut change = match is_last {
            true => {
                Change::default().delete(&records::topic(&request.topic_arn), topic.record.revision)
            }
            false => topic.change(),
        };
        for subscription in subscriptions.iter().take(REMOVED_MAX) {
            change = records::remove_subscription(change, &arn, subscription);
        }
        Ok((change, is_last))
    };
    for _ in 0..=records::SUBSCRIPTIONS_MAX / REMOVED_MAX {
        if call.change(&plan).await? {
            return Ok(Vec::new());
        }
    }
    Err(throttled())
}

pub(super) fn get(call: &Call<'_, impl Backend>, request: &Request) -> Answer {
    let topic = call.topic(&request.topic_arn, Action::GetTopicAttributes)?;
    let mut subscriptions = records::subscriptions_of(call.service, &topic.arn)?;
    subscriptions.retain(|it| !records::has_expired(it, call.service.now()));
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
            resource_policy::normalized(topic.current_policy(call.service)?, &topic.arn.region),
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
        ("SubscriptionsDeleted", "0".to_owned()),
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

pub(super) async fn set(call: &Call<'_, impl Backend>, request: Request) -> Answer {
    let edit = |topic: &mut Topic| {
        set_attribute(
            call,
            topic,
            &request.attribute_name,
            &request.attribute_value,
        )?;
        match records::subscriptions_of(call.service, &topic.arn)?.len()
            <= topic.subscriptions_max()
        {
            true => Ok(()),
            false => Err(invalid(
                "MaximumMessageSize: the topic has more than 100 subscriptions",
            )),
        }
    };
    call.edit(&request.topic_arn, Action::SetTopicAttributes.into(), edit)
        .await
}

pub(super) fn set_attribute(
    call: &Call<'_, impl Backend>,
    topic: &mut Topic,
    name: &str,
    value: &str,
) -> Result<(), SnsError> {
    let value = topic_attributes::checked(&topic.arn, name, value)?;
    topic_attributes::check_transition(name, topic.attribute(name), &value)?;
    let stored = &mut topic.record.value;
    if name == "Policy" && call.requester.is_known_anywhere() {
        stored.principals = named_principals::named_in(call.service, &value)?;
    }
    match value.is_empty() {
        true => stored.attributes.remove(name),
        false => stored.attributes.insert(name.to_owned(), value),
    };
    Ok(())
}

pub(super) fn get_data_protection(call: &Call<'_, impl Backend>, request: &Request) -> Answer {
    let topic = call.topic(&request.topic_arn, Action::GetDataProtectionPolicy)?;
    Ok(vec![text(
        "DataProtectionPolicy",
        topic.record.value.data_protection_policy,
    )])
}

pub(super) async fn put_data_protection(call: &Call<'_, impl Backend>, request: Request) -> Answer {
    let edit = |topic: &mut Topic| set_data_protection(topic, &request.data_protection_policy);
    call.edit(
        &request.topic_arn,
        Action::PutDataProtectionPolicy.into(),
        edit,
    )
    .await
}

/// The policy is kept and shown; no message is judged by it.
fn set_data_protection(topic: &mut Topic, policy: &str) -> Result<(), SnsError> {
    let is_json = || policy.is_empty() || serde_json::from_str::<serde_json::Value>(policy).is_ok();
    if policy.len() > DATA_PROTECTION_BYTES_MAX || !is_json() {
        return Err(invalid(
            "DataProtectionPolicy Reason: must be JSON of 30720 bytes at most",
        ));
    }
    topic.record.value.data_protection_policy = policy.to_owned();
    Ok(())
}
