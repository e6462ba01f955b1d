//! Computes what a queue or a record counts against the quotas of its account.
//!
//! Each resource is charged a fixed amount, which covers its settings and index rows, plus the length
//! of its documents and tags. A change of a setting therefore never needs more quota.

use bytes::Bytes;
use prost::Message;
use squorum_meta::read::{self, Definition};
use squorum_proto::push::Mapping;
use squorum_proto::schedule::Group;
use squorum_proto::topic::{Subscription, Topic};
use squorum_records::RecordKind;
use squorum_store::{StoreError, View};
use squorum_types::{AccountId, QueueAttributes, QueueTags};

const RESOURCE_BYTES: usize = 1024;
/// A topic attribute of up to this length is a setting, which the fixed amount covers.
const SETTING_BYTES_MAX: usize = 256;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Usage {
    pub(super) queues: i64,
    pub(super) topics: i64,
    pub(super) bytes: i64,
}

pub(super) type Charge = (AccountId, Usage);

impl Usage {
    fn of_resource(text_bytes: usize) -> Usage {
        Usage {
            bytes: (RESOURCE_BYTES + text_bytes) as i64,
            ..Usage::default()
        }
    }
}

/// Returns the charge for a definition, or `None` if it does not exist or is free.
pub(super) fn stored(view: &impl View, item: &Definition) -> Result<Option<Charge>, StoreError> {
    let id = match item {
        Definition::Queue(id) => *id,
        Definition::Record(key) => {
            return Ok(read::record(view, key)?.and_then(|(_, value)| of_record(key, value)));
        }
    };
    let queue = read::queue(view, id)?.zip(read::tags(view, id)?);
    // An internal queue is covered by the charge for its subscription or schedule group.
    let queue = queue.filter(|(queue, _)| !queue.info.name.is_internal());
    Ok(queue.map(|(queue, tags)| {
        let usage = Usage {
            queues: 1,
            topics: 0,
            bytes: queue_bytes(&queue.info.attributes, &tags) as i64,
        };
        (queue.info.account, usage)
    }))
}

pub(crate) fn queue_bytes(attributes: &QueueAttributes, tags: &QueueTags) -> usize {
    RESOURCE_BYTES + attributes.policy.as_deref().map_or(0, str::len) + pair_bytes(tags.iter())
}

pub(crate) fn pair_bytes<'a>(pairs: impl IntoIterator<Item = (&'a String, &'a String)>) -> usize {
    let pairs = pairs.into_iter();
    pairs.map(|(key, value)| key.len() + value.len()).sum()
}

/// Returns `true` for the record of a user or a role.
pub(super) fn is_identity(key: &[u8]) -> bool {
    is_kind(key, RecordKind::User) || is_kind(key, RecordKind::Role)
}

fn is_kind(key: &[u8], kind: RecordKind) -> bool {
    key.first() == Some(&(kind as u8))
}

pub(super) fn of_record(key: &[u8], value: Bytes) -> Option<Charge> {
    if is_identity(key) || is_kind(key, RecordKind::ManagedPolicy) {
        // A user's record may be encrypted, but its key starts with the account.
        let account = str::from_utf8(key.get(1..=AccountId::DEFAULT.len())?).ok()?;
        Some((AccountId::parse(account)?, Usage::of_resource(value.len())))
    } else if is_kind(key, RecordKind::Topic) {
        let it = Topic::decode(value).ok()?;
        let long = (it.attributes.iter()).filter(|(_, value)| value.len() > SETTING_BYTES_MAX);
        let documents = pair_bytes(long) + it.data_protection_policy.len();
        let usage = Usage {
            topics: 1,
            ..Usage::of_resource(documents + pair_bytes(&it.tags))
        };
        Some((AccountId::parse(it.arn.split(':').nth(4)?)?, usage))
    } else if is_kind(key, RecordKind::Subscription) {
        let it = Subscription::decode(value).ok()?;
        let documents = [it.filter_policy, it.delivery_policy, it.redrive_policy];
        let bytes = documents.iter().map(String::len).sum();
        Some((AccountId::parse(&it.owner)?, Usage::of_resource(bytes)))
    } else if is_kind(key, RecordKind::Mapping) {
        let it = Mapping::decode(value).ok()?;
        let filters: usize = it.filter_patterns.iter().map(String::len).sum();
        let usage = Usage::of_resource(filters + pair_bytes(&it.tags));
        Some((AccountId::parse(&it.account)?, usage))
    } else if is_kind(key, RecordKind::ScheduleGroup) {
        let it = Group::decode(value).ok()?;
        let usage = Usage::of_resource(pair_bytes(&it.tags));
        Some((AccountId::parse(it.arn.split(':').nth(4)?)?, usage))
    } else {
        None
    }
}
