//! Storage of topics and subscriptions as records in the metadata group. The record keys are part
//! of the on-disk format and must never change.

use squorum_proto::push::EndpointSecret;
use squorum_proto::topic::{Protocol, Subscription, Topic};
use squorum_records::TypedRecords;
use squorum_records::{Change, RecordError, RecordKey, RecordKind, Records};
use squorum_types::{Region, Timestamp};

use crate::TopicArn;

/// Maximum number of subscriptions to a standard topic. The number is limited because a single
/// publish command lists every recipient.
pub const SUBSCRIPTIONS_MAX: usize = 1_000;

/// Returns the key of a `Topic` record.
///
/// Passing only a prefix of an ARN returns the corresponding key prefix. The same is true of the
/// other key functions in this module.
pub fn topic(arn: &str) -> RecordKey {
    RecordKey::new(RecordKind::Topic, &[arn.as_bytes()])
}

/// Returns the key of a `Subscription` record.
pub fn subscription(arn: &str) -> RecordKey {
    RecordKey::new(RecordKind::Subscription, &[arn.as_bytes()])
}

/// Returns the key of the index record that lists a subscription under the account that created it.
/// The record's value is the subscription ARN.
pub fn owned_subscription(region: &Region, owner: &str, arn: &str) -> RecordKey {
    let name = format!("{region}:{owner}:{arn}");
    RecordKey::new(RecordKind::OwnedSubscription, &[name.as_bytes()])
}

/// Returns the key of a `PushSubscription` record.
pub fn push_subscription(arn: &str) -> RecordKey {
    RecordKey::new(RecordKind::PushSubscription, &[arn.as_bytes()])
}

/// Returns the key of a subscription's `EndpointSecret` record.
pub fn endpoint_secret(arn: &str) -> RecordKey {
    RecordKey::new(RecordKind::EndpointSecret, &[arn.as_bytes()])
}

/// Returns a subscription's endpoint, including the secrets in its URL.
pub fn endpoint_of(
    records: &dyn Records,
    subscription: &Subscription,
) -> Result<String, RecordError> {
    let secret = records.get::<EndpointSecret>(&endpoint_secret(&subscription.arn))?;
    Ok(secret.map_or_else(|| subscription.endpoint.clone(), |secret| secret.value.url))
}

/// Returns the name that the SNS API uses for a protocol.
pub fn protocol_name(protocol: Protocol) -> &'static str {
    match protocol {
        Protocol::Sqs => "sqs",
        Protocol::Http => "http",
        Protocol::Https => "https",
        Protocol::Lambda => "lambda",
    }
}

/// Returns `true` if the subscription's endpoint is a URL.
pub fn is_http(subscription: &Subscription) -> bool {
    matches!(subscription.protocol(), Protocol::Http | Protocol::Https)
}

/// Returns the key of the `SigningKey` record.
pub fn signing_key() -> RecordKey {
    RecordKey::all_of(RecordKind::SigningKey)
}

/// Returns all subscriptions to a topic in ARN order, including expired ones.
pub fn subscriptions_of(
    records: &dyn Records,
    topic: &TopicArn,
) -> Result<Vec<Subscription>, RecordError> {
    let found = records.list(&subscription(&format!("{topic}:")), None, SUBSCRIPTIONS_MAX)?;
    Ok(found.into_iter().map(|record| record.value).collect())
}

pub fn all_topics(records: &dyn Records) -> impl Iterator<Item = Result<Topic, RecordError>> {
    records.iterate(topic(""), |it: &Topic| topic(&it.arn))
}

pub fn all_subscriptions(
    records: &dyn Records,
) -> impl Iterator<Item = Result<Subscription, RecordError>> {
    records.iterate(subscription(""), |it: &Subscription| subscription(&it.arn))
}

/// Adds a subscription and its index entry to `change`. The caller should update the topic in the
/// same change.
pub fn put_subscription(change: Change, topic: &TopicArn, new: &Subscription) -> Change {
    let owned = owned_subscription(&topic.region, &new.owner, &new.arn);
    change
        .overwrite(&subscription(&new.arn), new)
        .overwrite(&owned, &new.arn)
}

pub fn remove_subscription(change: Change, topic: &TopicArn, old: &Subscription) -> Change {
    let owned = owned_subscription(&topic.region, &old.owner, &old.arn);
    change.remove(&subscription(&old.arn)).remove(&owned)
}

pub fn is_pending(subscription: &Subscription) -> bool {
    subscription.pending_until_ms > 0
}

/// Returns `true` if the subscription was not confirmed in time. An expired subscription is treated
/// as deleted.
pub fn has_expired(subscription: &Subscription, now: Timestamp) -> bool {
    is_pending(subscription) && subscription.pending_until_ms <= now.0
}
