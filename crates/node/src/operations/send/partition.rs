//! Chooses the partition of a standard queue that stores a request's messages. See ADR 18.

use std::sync::atomic::Ordering;
use std::time::Duration;

use squorum_types::PartitionId;
use squorum_types::service::QueueInfo;

use crate::operations::Gateway;
use crate::operations::controls::first_partition;
use crate::operations::receive::Distance;
use crate::routing;

/// A smaller saving never justifies the looser order, however fast the machines are.
const SAVING_MIN: Duration = Duration::from_micros(500);

/// Returns `true` if saving this much wire time is worth spreading a queue over more partitions, whose
/// entries are then smaller. Forwarding adds work as well, so the saving may be less than the work. The
/// threshold is lower while a gateway already spreads the queue.
fn is_worth_saving(wire: Duration, work: Duration, is_saving: bool) -> bool {
    let factor = if is_saving { 5 } else { 3 };
    wire >= SAVING_MIN && wire * factor > work
}

impl Gateway {
    /// Chooses the partition of a standard queue that will store a request's messages.
    ///
    /// Most queues have one active partition, so that the sends of all gateways are batched into
    /// large log entries. Among several, the gateway prefers one that it leads, which saves forwarding
    /// the message. If it leads none, or if that one has a backlog, it spreads its sends over all.
    /// If distance outweighs work, the partition with the nearest leader is used instead.
    ///
    /// If a partition has no leader or no disk space, or the gateway already has many sends pending
    /// for it, the next one is tried. If all are busy, the gateway takes turns among the nearest ones.
    pub(in crate::operations) fn partition_for_send(&self, queue: &QueueInfo) -> PartitionId {
        if queue.is_confined() {
            return first_partition(queue.id);
        }
        let has_space = |partition: &PartitionId| {
            let shard = self.shard_of(queue, *partition);
            shard.is_ok_and(|shard| self.node.disks.has_space_for(shard.id, queue.id))
        };
        let has_capacity = |partition: &PartitionId| {
            let shard = self.shard_of(queue, *partition);
            shard.is_ok_and(|shard| shard.has_leader() && shard.sends.has_capacity())
        };
        let next_turn = || self.rotation.fetch_add(1, Ordering::Relaxed);
        let active = usize::from(queue.active_partitions());
        let first = match active {
            1 => 0,
            // Hash the counter, because a regular pattern of requests could otherwise keep choosing
            // the same partition.
            _ => (next_turn().wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32) as usize % active,
        };
        let all = routing::partitions(queue);
        let from_first = all.clone().take(active).skip(first);
        let spread = from_first.chain(all.clone().take(first));
        let local = spread
            .clone()
            .filter(|it| active > 1 && self.leads_without_backlog(queue, *it));
        let mut preferred = local.chain(spread).chain(all.skip(active));
        let is_usable = |it: &PartitionId| has_capacity(it) && has_space(it);
        if let Some(usual) = preferred.find(is_usable) {
            return self
                .nearer_partition(queue, usual, is_usable)
                .unwrap_or(usual);
        }
        let partitions = self.rotated(queue, next_turn());
        let nearest = partitions.min_by_key(|partition| {
            let distance = self.distance(queue, *partition);
            (
                distance == Distance::Leaderless,
                !has_space(partition),
                distance,
            )
        });
        nearest.expect("a queue has at least one partition")
    }

    fn leads_without_backlog(&self, queue: &QueueInfo, partition: PartitionId) -> bool {
        let replica = self
            .shard_of(queue, partition)
            .ok()
            .and_then(|it| it.current_replica());
        replica.is_some_and(|it| it.is_leader() && !it.has_backlog(partition))
    }

    /// Returns the usable partition with the nearest leader, if that saves enough time over `usual`.
    ///
    /// The nearest leader is another node if this one leads no partition of the queue, for example
    /// because it has just restarted or is on probation. A send then takes two round trips.
    fn nearer_partition(
        &self,
        queue: &QueueInfo,
        usual: PartitionId,
        is_usable: impl Fn(&PartitionId) -> bool,
    ) -> Option<PartitionId> {
        let shard = self.shard_of(queue, usual).ok()?;
        let (wire, work) = (shard.wire_to_leader(), self.node.shards.delays().work());
        let is_bypassed = shard.is_bypassed.load(Ordering::Relaxed);
        let mut nearer = None;
        if is_worth_saving(wire, work, is_bypassed) {
            nearer = self
                .nearest_partition(queue, is_usable)
                .filter(|(least, _)| {
                    is_worth_saving(wire.saturating_sub(*least), work, is_bypassed)
                });
        }
        if nearer.is_some() != is_bypassed {
            shard.is_bypassed.store(nearer.is_some(), Ordering::Relaxed);
        }
        nearer.map(|(_, partition)| partition)
    }

    fn nearest_partition(
        &self,
        queue: &QueueInfo,
        is_usable: impl Fn(&PartitionId) -> bool,
    ) -> Option<(Duration, PartitionId)> {
        let membership = self.node.membership.get();
        // With more nodes than copies, a backlog belongs on the partitions that are active for it.
        let spreads_storage = !membership.is_fully_replicated();
        let usable = routing::partitions(queue).filter(is_usable);
        let candidates = usable.filter_map(|partition| {
            let shard = self.shard_of(queue, partition).ok()?;
            let has_no_backlog = || {
                shard
                    .current_replica()
                    .is_some_and(|it| !it.has_backlog(partition))
            };
            (!spreads_storage || has_no_backlog()).then(|| (shard.wire_to_leader(), partition))
        });
        candidates.min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_choice_of_a_nearer_partition_has_hysteresis() {
        let saves = |work_ms, is_saving| {
            let [wire, work] = [10, work_ms].map(Duration::from_millis);
            is_worth_saving(wire, work, is_saving)
        };
        assert!(saves(29, false) && !saves(30, false));
        assert!(saves(49, true) && !saves(50, true));
        assert!(!is_worth_saving(SAVING_MIN / 2, Duration::ZERO, true));
    }
}
