//! Topics as a publish needs them: with policy and filters parsed.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use prost::Message;
use squorum_identities::Identities;
use squorum_proto::topic::Subscription;
use squorum_topics::{FilterPolicy, SubscriptionArn, SubscriptionId, TopicArn, records};
use squorum_types::QueueArn;

use super::error::{SnsError, internal};
use super::topic::Topic;

/// The records of the topics in memory have so many bytes, at most, and those of one more.
const CACHED_BYTES_MAX: usize = 16 << 20;

#[derive(Debug, Default)]
pub(super) struct Catalog {
    // Held for a lookup or an insertion.
    cached: Mutex<Cached>,
}

#[derive(Debug, Default)]
struct Cached {
    /// Of all records: what is here was read at this one, or later.
    revision: u64,
    bytes: usize,
    topics: HashMap<TopicArn, Arc<Audience>>,
}

/// A topic and its confirmed subscriptions.
#[derive(Debug)]
pub(super) struct Audience {
    pub(super) topic: Topic,
    pub(super) subscribers: Vec<Subscriber>,
}

#[derive(Debug)]
pub(super) struct Subscriber {
    pub(super) id: SubscriptionId,
    pub(super) queue: QueueArn,
    pub(super) dead_letter_queue: Option<QueueArn>,
    pub(super) is_raw: bool,
    pub(super) filter: Option<FilterPolicy>,
    pub(super) filters_body: bool,
}

impl Catalog {
    pub(super) async fn audience(
        &self,
        records: &impl Identities,
        arn: &TopicArn,
    ) -> Result<Option<Arc<Audience>>, SnsError> {
        let revision = records.access().await?.revision;
        if let Some(known) = self.cached.lock().get(arn, revision) {
            return Ok(Some(known));
        }
        let Some(topic) = Topic::read(records, arn)? else {
            return Ok(None);
        };
        let mut subscriptions = records::subscriptions_of(records, arn)?;
        subscriptions.retain(|subscription| !records::is_pending(subscription));
        let bytes = topic.record.value.encoded_len()
            + subscriptions
                .iter()
                .map(Message::encoded_len)
                .sum::<usize>();
        let subscribers: Option<_> = subscriptions.iter().map(Subscriber::of).collect();
        let subscribers = subscribers.ok_or_else(|| internal("a subscription cannot be read"))?;
        let audience = Arc::new(Audience { topic, subscribers });
        self.cached.lock().insert(&audience, revision, bytes);
        Ok(Some(audience))
    }
}

impl Cached {
    fn get(&self, arn: &TopicArn, revision: u64) -> Option<Arc<Audience>> {
        self.topics
            .get(arn)
            .filter(|_| self.revision >= revision)
            .cloned()
    }

    fn insert(&mut self, audience: &Arc<Audience>, revision: u64, bytes: usize) {
        if revision != self.revision || self.bytes > CACHED_BYTES_MAX {
            *self = Cached {
                revision,
                ..Cached::default()
            };
        }
        self.bytes += bytes;
        self.topics
            .insert(audience.topic.arn.clone(), Arc::clone(audience));
    }
}

impl Subscriber {
    fn of(subscription: &Subscription) -> Option<Subscriber> {
        Some(Subscriber {
            id: SubscriptionArn::parse(&subscription.arn)?.id,
            queue: QueueArn::parse(&subscription.endpoint)?,
            dead_letter_queue: QueueArn::parse(&subscription.dead_letter_queue),
            is_raw: subscription.is_raw,
            filter: FilterPolicy::parse(&subscription.filter_policy).ok()?,
            filters_body: subscription.filters_body,
        })
    }
}
