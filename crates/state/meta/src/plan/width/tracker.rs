//! Follows the demand of standard queues over time, and decides when to widen and narrow them.

use std::collections::BTreeMap;
use std::sync::Arc;

use squorum_types::service::QueueInfo;
use squorum_types::{QueueId, ShardId};

use super::demand::Demand;
use super::{ClusterLoad, OpenShards};
use crate::PARTITIONS_MAX;
use crate::command::SetPartitions;

/// Each step multiplies the number of active partitions by up to this number.
const GROWTH: usize = 3;

/// Minimum time between two steps for a large backlog, so that the reports reflect the first.
const SETTLE_MS: u64 = 2_000;

/// Maximum number of queues that are tracked, and that are changed by one update.
const QUEUES_MAX: usize = 16_384;
const CHANGES_MAX: usize = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WidthReason {
    Busy,
    Backlog,
    Calm,
}

impl WidthReason {
    pub const fn name(self) -> &'static str {
        match self {
            WidthReason::Busy => "busy",
            WidthReason::Backlog => "backlog",
            WidthReason::Calm => "calm",
        }
    }
}

#[derive(Clone, Debug)]
pub struct WidthChange {
    pub queue: Arc<QueueInfo>,
    pub change: SetPartitions,
    pub reason: WidthReason,
}

#[derive(Clone, Copy, Debug, Default)]
struct History {
    /// The time for which the queue was busy, less the time for which it was not.
    busy_ms: u64,
    /// The time for which the queue has needed fewer active partitions than it has.
    calm_ms: u64,
    /// The largest number of partitions that the queue needed in that time.
    needed_count: u16,
    /// The time that must pass before a backlog widens the queue again.
    settle_ms: u64,
}

/// The recent history of the queues that are under load or have several active partitions.
#[derive(Debug)]
pub struct WidthTracker {
    widen_after_ms: u64,
    narrow_after_ms: u64,
    queues: BTreeMap<QueueId, History>,
}

impl WidthTracker {
    pub fn new(widen_after_ms: u64, narrow_after_ms: u64) -> WidthTracker {
        WidthTracker {
            widen_after_ms,
            narrow_after_ms,
            queues: BTreeMap::new(),
        }
    }

    /// Starts tracking `queue`. A queue that no report mentions must be added this way, or it is
    /// never narrowed.
    pub fn track(&mut self, queue: QueueId) {
        if self.queues.len() < QUEUES_MAX {
            self.queues.entry(queue).or_default();
        }
    }

    /// Records the load of the last `elapsed_ms`, and returns the changes that are due. `find`
    /// returns `None` for a queue that has been deleted.
    pub fn update(
        &mut self,
        load: &ClusterLoad<'_>,
        elapsed_ms: u64,
        find: impl Fn(QueueId) -> Option<Arc<QueueInfo>>,
    ) -> Vec<WidthChange> {
        let reported = load.shards.values().flat_map(|it| it.partitions.keys());
        reported.for_each(|queue| self.track(*queue));
        let mut changes = Vec::new();
        self.queues.retain(|id, history| {
            let Some(queue) = find(*id).filter(|it| !it.attributes.is_fifo() && !it.is_confined())
            else {
                return false;
            };
            let partitions = queue.partitions(load.observed.initial_shard_count);
            let shards = Vec::from_iter(partitions.map(|partition| partition.shard));
            let active = usize::from(queue.active_partitions()).min(shards.len());
            let demand = load.demand(*id, &shards[..active]);
            history.record(demand, active, elapsed_ms, self.widen_after_ms);
            let due = [
                (
                    WidthReason::Backlog,
                    demand.is_large && history.settle_ms == 0,
                ),
                (
                    WidthReason::Busy,
                    demand.is_busy && history.busy_ms >= self.widen_after_ms,
                ),
                (
                    WidthReason::Calm,
                    history.calm_ms >= self.narrow_after_ms.max(1),
                ),
            ];
            let mut due = due
                .into_iter()
                .filter(|it| it.1 && changes.len() < CHANGES_MAX);
            let change = due.find_map(|(reason, _)| {
                let (added, active_count) = match reason {
                    WidthReason::Calm => (Vec::new(), history.needed_count),
                    _ => widened(load, *id, &shards, active, reason)?,
                };
                let change = SetPartitions {
                    queue: *id,
                    known_count: queue.partition_count,
                    added,
                    active_count,
                };
                let queue = Arc::clone(&queue);
                Some(WidthChange {
                    queue,
                    change,
                    reason,
                })
            });
            if let Some(change) = change {
                changes.push(change);
                *history = History {
                    settle_ms: SETTLE_MS,
                    ..History::default()
                };
                return true;
            }
            active > 1 || history.busy_ms > 0
        });
        changes
    }
}

impl History {
    fn record(&mut self, demand: Demand, active: usize, elapsed_ms: u64, busy_ms_max: u64) {
        self.settle_ms = self.settle_ms.saturating_sub(elapsed_ms);
        self.busy_ms = match demand.is_busy {
            true => self.busy_ms.saturating_add(elapsed_ms).min(busy_ms_max),
            false => self.busy_ms.saturating_sub(elapsed_ms),
        };
        if demand.is_busy || usize::from(demand.needed_count) >= active {
            (self.calm_ms, self.needed_count) = (0, 0);
        } else {
            self.calm_ms = self.calm_ms.saturating_add(elapsed_ms);
            self.needed_count = self.needed_count.max(demand.needed_count);
        }
    }
}

/// Returns the shards to add and the new number of active partitions, or `None` if more partitions
/// would not help.
fn widened(
    load: &ClusterLoad<'_>,
    queue: QueueId,
    shards: &[ShardId],
    active: usize,
    reason: WidthReason,
) -> Option<(Vec<ShardId>, u16)> {
    let node_count = load.observed.nodes.values().filter(|it| it.is_up).count();
    if node_count <= load.placement.factor().get() {
        return None;
    }
    let is_busy = reason == WidthReason::Busy;
    // A queue gets at most one active partition for each running node.
    let mut wanted = (active * GROWTH).min(node_count).min(PARTITIONS_MAX.into());
    if is_busy {
        // If every node is saturated, more partitions would only make the batches smaller.
        wanted = wanted.min(active + load.spare_node_count());
    }
    let has_capacity = |shard| load.has_capacity(shard, is_busy);
    let missing = wanted.saturating_sub(shards.len()) as u16;
    let mut added = OpenShards::new(load.placement, has_capacity).choose(shards, missing, queue.0);
    added.retain(|shard| has_capacity(*shard));
    let count = wanted.min(shards.len() + added.len());
    (count > active).then_some((added, count as u16))
}
