use std::collections::BTreeSet;

use squorum_types::service::QueueInfo;
use squorum_types::{QueueId, ShardId};

/// The kinds of queue changes that shards must apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum WorkKind {
    Configure,
    Purge,
    Drop,
}

impl WorkKind {
    pub const ALL: [WorkKind; 3] = [WorkKind::Configure, WorkKind::Purge, WorkKind::Drop];

    /// Returns the byte that represents this kind in keys. The values are part of the on-disk
    /// format and must never change.
    pub(crate) const fn code(self) -> u8 {
        match self {
            WorkKind::Configure => 1,
            WorkKind::Purge => 2,
            WorkKind::Drop => 3,
        }
    }

    pub(crate) fn from_code(code: u8) -> Option<WorkKind> {
        Self::ALL.into_iter().find(|kind| kind.code() == code)
    }
}

/// A change to a queue that some shards have not applied yet.
///
/// The controller proposes the change to those shards and reports their progress. A new work item
/// supersedes any older item of the same kind for the same queue. A `Drop` item supersedes all of
/// the queue's other items.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkItem {
    pub queue: QueueId,
    pub kind: WorkKind,
    /// Identifies the change. This is the queue's version for `Configure`, the purge ID for
    /// `Purge`, and always 0 for `Drop`.
    pub number: u64,
    /// The shards that have not confirmed the change, in ascending order. Never empty.
    pub pending_shards: Vec<ShardId>,
}

/// Returns the shards that hold at least one partition of a queue.
pub(crate) fn shards_of(queue: &QueueInfo, initial_shard_count: u16) -> BTreeSet<ShardId> {
    let partitions = queue.partitions(initial_shard_count);
    partitions.map(|partition| partition.shard).collect()
}
