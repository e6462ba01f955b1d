//! Topics and subscriptions are records of meta, as users are. Their keys are part of the persisted
//! format: never change.

use squorum_proto::topic::Subscription;
use squorum_records::{Change, RecordError, RecordKey, RecordKind, Records};
use squorum_types::{Region, Timestamp};

use crate::TopicArn;

/// Subscriptions of a standard topic, at most: one command names them all.
pub const SUBSCRIPTIONS_MAX: usize = 1_000;

/// The key of a `Topic`. The start of ARNs gives the start of their keys; so for the others.
pub fn topic(arn: &str) -> RecordKey {
    RecordKey::new(RecordKind::Topic, &[arn.as_bytes()])
}

/// The key of a `Subscription`.
pub fn subscription(arn: &str) -> RecordKey {
    RecordKey::new(RecordKind::Subscription, &[arn.as_bytes()])
}

/// The key by which an account finds a subscription that it made. The record holds the ARN.
pub fn owned_subscription(region: &Region, owner: &str, arn: &str) -> RecordKey {
    let name = format!("{region}:{owner}:{arn}");
    RecordKey::new(RecordKind::OwnedSubscription, &[name.as_bytes()])
}

/// The key of the `SigningKey`.
pub fn signing_key() -> RecordKey {
    RecordKey::all_of(RecordKind::SigningKey)
}

/// All subscriptions of a topic in the order of their ARNs, also those that have expired.
pub fn subscriptions_of(
    records: &impl Records,
    topic: &TopicArn,
) -> Result<Vec<Subscription>, RecordError> {
    let found = records.list(&subscription(&format!("{topic}:")), None, SUBSCRIPTIONS_MAX)?;
    Ok(found.into_iter().map(|record| record.value).collect())
}

/// Adds the records of a subscription to a change of its topic.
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

/// Whether nobody has confirmed it in time. It counts as gone then.
pub fn has_expired(subscription: &Subscription, now: Timestamp) -> bool {
    is_pending(subscription) && subscription.pending_until_ms <= now.0
}
