//! A cache of parsed topics, which saves us from parsing a topic's access policy and filter
//! policies on every publish.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use prost::Message;
use squorum_identities::Identities;
use squorum_proto::topic::{Protocol, Subscription};
use squorum_shares::Pool;
use squorum_topics::{
    FilterPolicy, SubscriptionArn, SubscriptionId, TopicArn, delivery_queue, records,
};
use squorum_types::{Claimant, QueueArn};
use tokio::time::timeout;

use super::error::{SnsError, internal, throttled};
use super::topic::Topic;
use crate::offload::Offload;

/// Size limit of the cache, measured by the encoded size of the topics' records. The limit is
/// checked before each insertion, so the cache can exceed it by one topic.
const CACHED_BYTES_MAX: usize = 16 << 20;
/// If a topic's filter policies add up to more than this many bytes, they are parsed on a separate
/// thread instead of the request thread.
const INLINE_FILTER_BYTES_MAX: usize = 64 * 1024;
/// Maximum time that a request waits for its turn to load a topic with large filter policies.
const LARGE_WAIT_MAX: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(super) struct Catalog {
    // The lock is held only for a single lookup or insertion.
    cached: Mutex<Cached>,
    /// The right to load a topic with large filter policies. Such a topic needs a lot of memory
    /// while it is loading, because both its raw and parsed forms are in memory, so we load only
    /// one at a time.
    large: Pool,
}

impl Default for Catalog {
    fn default() -> Catalog {
        Catalog {
            cached: Mutex::default(),
            large: Pool::fillable(1),
        }
    }
}

#[derive(Debug, Default)]
struct Cached {
    /// The record store revision that the cache is valid for. Every cached topic was read at this
    /// revision or a later one.
    revision: u64,
    bytes: usize,
    topics: HashMap<TopicArn, Arc<ParsedTopic>>,
}

/// A topic and its confirmed subscriptions, in parsed form.
#[derive(Debug)]
pub(super) struct ParsedTopic {
    pub(super) topic: Topic,
    pub(super) subscribers: Vec<Subscriber>,
    /// The keys that any filter policy tests in the body of a message.
    pub(super) body_keys: BTreeSet<String>,
}

/// A set of protocols whose subscribers receive the same text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Protocols(u8);

impl Protocols {
    pub(super) const ALL: Protocols = Protocols(u8::MAX);

    pub(super) fn only(protocol: Protocol) -> Protocols {
        Protocols(1 << protocol as u8)
    }

    pub(super) fn remove(&mut self, protocol: Protocol) {
        self.0 &= !Protocols::only(protocol).0;
    }

    pub(super) fn includes(self, subscriber: &Subscriber) -> bool {
        self.0 & Protocols::only(subscriber.protocol).0 != 0
    }
}

#[derive(Debug)]
pub(super) struct Subscriber {
    pub(super) id: SubscriptionId,
    pub(super) protocol: Protocol,
    /// The subscribed queue, or the delivery queue if the endpoint is a URL or a function.
    pub(super) queue: QueueArn,
    pub(super) dead_letter_queue: Option<QueueArn>,
    pub(super) is_raw: bool,
    /// Whether unsubscribing requires a signed request.
    pub(super) is_authenticated: bool,
    pub(super) filter: Option<FilterPolicy>,
    pub(super) filters_body: bool,
}

/// The stored records of a topic and its confirmed subscriptions.
struct Stored {
    topic: Topic,
    subscriptions: Vec<Subscription>,
}

impl Catalog {
    pub(super) async fn parsed_topic(
        &self,
        records: &dyn Identities,
        arn: &TopicArn,
        threads: &Offload,
    ) -> Result<Option<Arc<ParsedTopic>>, SnsError> {
        let revision = records.access().await?.revision;
        if let Some(known) = self.cached.lock().get(arn, revision) {
            return Ok(Some(known));
        }
        Box::pin(self.load(records, arn, revision, threads)).await
    }

    async fn load(
        &self,
        records: &dyn Identities,
        arn: &TopicArn,
        revision: u64,
        threads: &Offload,
    ) -> Result<Option<Arc<ParsedTopic>>, SnsError> {
        let Some(mut stored) = Stored::read(records, arn)? else {
            return Ok(None);
        };
        let filters = stored.subscriptions.iter().map(|it| it.filter_policy.len());
        if filters.sum::<usize>() <= INLINE_FILTER_BYTES_MAX {
            return Ok(Some(self.insert(stored.parse()?, revision)));
        }
        let claimant = Claimant::new(arn.account.as_str(), arn);
        let _guard = match self.large.try_acquire(claimant, 1) {
            Some(guard) => guard,
            None => {
                drop(stored);
                let guard = timeout(LARGE_WAIT_MAX, self.large.acquire(claimant, 1)).await;
                let guard = guard.map_err(|_| throttled())?;
                if let Some(known) = self.cached.lock().get(arn, revision) {
                    return Ok(Some(known));
                }
                let Some(current) = Stored::read(records, arn)? else {
                    return Ok(None);
                };
                stored = current;
                guard
            }
        };
        let parsed = threads.run(claimant, move || stored.parse()).await??;
        Ok(Some(self.insert(parsed, revision)))
    }

    fn insert(
        &self,
        (parsed_topic, bytes): (ParsedTopic, usize),
        revision: u64,
    ) -> Arc<ParsedTopic> {
        let parsed_topic = Arc::new(parsed_topic);
        self.cached.lock().insert(&parsed_topic, revision, bytes);
        parsed_topic
    }
}

impl Stored {
    fn read(records: &dyn Identities, arn: &TopicArn) -> Result<Option<Stored>, SnsError> {
        let Some(topic) = Topic::read(records, arn)? else {
            return Ok(None);
        };
        let mut subscriptions = records::subscriptions_of(records, arn)?;
        subscriptions.retain(|subscription| !records::is_pending(subscription));
        Ok(Some(Stored {
            topic,
            subscriptions,
        }))
    }

    /// Parses the records, and returns the result together with their encoded size in bytes.
    fn parse(self) -> Result<(ParsedTopic, usize), SnsError> {
        let (topic, subscriptions) = (self.topic, self.subscriptions);
        let sizes = subscriptions.iter().map(Message::encoded_len);
        let bytes = topic.record.value.encoded_len() + sizes.sum::<usize>();
        let subscribers = subscriptions.into_iter().map(|it| Subscriber::parse(&it));
        let subscribers: Option<Vec<_>> = subscribers.collect();
        let subscribers =
            subscribers.ok_or_else(|| internal("could not parse a stored subscription"))?;
        let of_body = subscribers.iter().filter(|it| it.filters_body);
        let filters = of_body.flat_map(|it| &it.filter);
        let parsed = ParsedTopic {
            body_keys: filters.flat_map(FilterPolicy::keys).collect(),
            topic,
            subscribers,
        };
        Ok((parsed, bytes))
    }
}

impl Cached {
    fn get(&self, arn: &TopicArn, revision: u64) -> Option<Arc<ParsedTopic>> {
        self.topics
            .get(arn)
            .filter(|_| self.revision >= revision)
            .cloned()
    }

    fn insert(&mut self, parsed_topic: &Arc<ParsedTopic>, revision: u64, bytes: usize) {
        if revision != self.revision || self.bytes > CACHED_BYTES_MAX {
            *self = Cached {
                revision,
                ..Cached::default()
            };
        }
        self.bytes += bytes;
        self.topics
            .insert(parsed_topic.topic.arn.clone(), Arc::clone(parsed_topic));
    }
}

impl Subscriber {
    fn parse(subscription: &Subscription) -> Option<Subscriber> {
        let (arn, protocol) = (
            SubscriptionArn::parse(&subscription.arn)?,
            subscription.protocol(),
        );
        Some(Subscriber {
            id: arn.id,
            protocol,
            queue: match protocol {
                Protocol::Sqs => QueueArn::parse(&subscription.endpoint)?,
                _ => delivery_queue::arn(&arn),
            },
            dead_letter_queue: QueueArn::parse(&subscription.dead_letter_queue),
            is_raw: subscription.is_raw,
            is_authenticated: subscription.is_authenticated,
            filter: FilterPolicy::parse_stored(&subscription.filter_policy).ok()?,
            filters_body: subscription.filters_body,
        })
    }
}
