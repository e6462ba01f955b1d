//! Storage of event source mappings as records in the metadata group. The record keys are part of
//! the on-disk format and must never change.

use squorum_proto::push::Mapping;
use squorum_records::{Change, Record, RecordError, RecordKey, RecordKind, Records, TypedRecords};
use squorum_types::service::QueueInfo;
use squorum_types::{AccountId, QueueArn, Timestamp};
use twox_hash::XxHash3_64;

use crate::MappingArn;

/// Returns the key of a `Mapping` record. An ARN with an empty UUID gives the key prefix of all
/// mappings in the account and region.
pub fn mapping(arn: &MappingArn) -> RecordKey {
    RecordKey::new(RecordKind::Mapping, &[arn.to_string().as_bytes()])
}

/// Returns the key prefix of all mappings.
pub fn all_mappings() -> RecordKey {
    RecordKey::all_of(RecordKind::Mapping)
}

/// Returns all mappings in key order.
pub fn each_mapping(records: &dyn Records) -> impl Iterator<Item = Result<Mapping, RecordError>> {
    records.iterate(all_mappings(), |it: &Mapping| {
        // A corrupt record has no known key, so it ends the list.
        let end = || RecordKey::new(RecordKind::Mapping, &[&[u8::MAX]]);
        arn_of(it).map_or_else(end, |arn| mapping(&arn))
    })
}

/// Returns the key of a `JobState` record, or the key prefix of all of them if `id` is empty.
pub fn job_state(id: &str) -> RecordKey {
    RecordKey::new(RecordKind::JobState, &[id.as_bytes()])
}

/// Returns the key of the index record that reserves the mapping's combination of queue and
/// function. The record's value is the mapping's UUID.
pub fn pair(mapping: &Mapping) -> RecordKey {
    let name = [&*mapping.account, &mapping.queue_arn, &mapping.function_arn].join(" ");
    RecordKey::new(RecordKind::MappingPair, &[name.as_bytes()])
}

/// Returns the ARN of a mapping, or `None` if the record is corrupt.
pub fn arn_of(mapping: &Mapping) -> Option<MappingArn> {
    Some(MappingArn {
        region: QueueArn::parse(&mapping.queue_arn)?.region,
        account: AccountId::parse(&mapping.account)?,
        uuid: mapping.uuid.clone(),
    })
}

/// Returns the value of `Mapping::queue_policy_digest` for a queue, which is never 0.
///
/// The owner of a queue cannot delete another account's mapping, and can only withdraw the `Allow` in
/// the queue's policy. The digest shows whether that may have happened.
pub fn policy_digest(queue: &QueueInfo) -> u64 {
    let policy = queue.attributes.policy.as_deref().unwrap_or_default();
    XxHash3_64::oneshot(policy.as_bytes()).max(1)
}

/// Returns `true` if `queue` is the queue for which the mapping was authorized, rather than a later
/// one with the same name.
///
/// Before feature level 12, a mapping does not store the queue's ID. It then keeps any queue that
/// existed at `started_at`, when this node started, because an older version may have attached it.
pub fn is_original_queue(mapping: &Mapping, queue: &QueueInfo, started_at: Timestamp) -> bool {
    match mapping.queue_id {
        Some(id) => id == queue.id.0,
        None => queue.created_at.0 <= mapping.modified_at_ms.max(started_at.0),
    }
}

/// Returns `true` if the `Allow` that was checked when the mapping was stored still covers `queue`.
pub fn is_granted(mapping: &Mapping, queue: &QueueInfo, started_at: Timestamp) -> bool {
    is_original_queue(mapping, queue, started_at)
        && (mapping.queue_policy_digest == 0 || mapping.queue_policy_digest == policy_digest(queue))
}

/// Returns the change that replaces the mapping `old` with `new`. Pass `None` as `old` to create a
/// mapping, and as `new` to delete one.
///
/// The change conflicts if the mapping was modified concurrently, or if another mapping already
/// connects the same queue and function.
pub fn replace(arn: &MappingArn, old: Option<&Record<Mapping>>, new: Option<&Mapping>) -> Change {
    let key = mapping(arn);
    let mut change = Change::default().expect(&key, old.map_or(0, |old| old.revision));
    let (old_pair, new_pair) = (old.map(|old| pair(&old.value)), new.map(pair));
    if old_pair != new_pair {
        if let Some(pair) = old_pair {
            change = change.remove(&pair);
        }
        if let Some(pair) = new_pair {
            change = change.put(&pair, &Record::new(arn.uuid.clone()));
        }
    }
    match new {
        Some(new) => change.overwrite(&key, new),
        None => change.remove(&key),
    }
}
