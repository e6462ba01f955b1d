//! Checks that run before a selected message is delivered.
//!
//! A message that has reached its maximum receive count is moved to the dead-letter queue, and a
//! message past its retention period is deleted.

use squorum_proto::queue::{DeadLetters, TransferTarget, TransferredMessage};
use squorum_store::{StoreError, Txn};
use squorum_types::{Feature, PartitionId, QueueId, ShardId};

use super::{Candidate, Partition};
use crate::rows::corrupt;
use crate::step::Step;
use crate::stored_message::MessageHead;

/// Time for which a dead letter is hidden if the disks have no space to move it.
const SPACE_WAIT_MS: u64 = 1_000;

/// The action taken for a message that was selected for delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Disposition {
    Deliver,
    /// The message expired or was dead-lettered, and is no longer in the partition.
    Removed,
    /// The message is hidden while it waits for the [confirmation](super::confirmation) of a receive,
    /// or for disk space.
    Postponed,
    /// The message should be dead-lettered, but the current entry has already moved as many bytes
    /// as it is allowed to. The command stops here, without delivering this message or any later
    /// ones.
    Blocked,
}

impl<T> Step<'_, T> {
    /// Returns the dead-letter settings if `candidate` should be dead-lettered, or `None`
    /// otherwise.
    ///
    /// A message is dead-lettered once it has reached its maximum receive count. However, it cannot
    /// be moved while the outbox is full. In that case, we deliver it again and dead-letter it
    /// later.
    pub(crate) fn dead_letters_of(&self, candidate: &Candidate) -> Option<&DeadLetters> {
        let receives = candidate.delivery.as_ref()?.receive_count;
        let dead_letters = self.dead_letters?;
        let is_due = receives >= dead_letters.receives_max;
        (is_due && !self.is_outbox_full(&dead_letters.target)).then_some(dead_letters)
    }

    /// Returns `true` if no more messages may be moved to `targets` for now.
    ///
    /// From [`Feature::Placement`] on, the limit applies to each target shard separately, so that
    /// a shard that is down holds up only the queues that have a partition on it.
    pub(crate) fn is_outbox_full<'t>(
        &self,
        targets: impl IntoIterator<Item = &'t TransferTarget>,
    ) -> bool {
        let limit = self.limits.outbox_max;
        self.outbox.messages() >= limit
            && (!Feature::Placement.is_enabled_at(self.feature_level)
                || targets.into_iter().any(|target| {
                    let mut full = self.outbox.targets_with(limit);
                    full.any(|shard| {
                        (0..target.partition_count).any(|it| shard_of(target, it as u16) == shard)
                    })
                }))
    }
}

impl Partition {
    /// Checks whether a visible message can be delivered. An expired message is deleted instead. A
    /// message that has reached its maximum receive count is moved to the outbox, on its way to the
    /// dead-letter queue.
    pub(super) fn expire_or_move<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        candidate: &Candidate,
    ) -> Result<Disposition, StoreError> {
        if step.may_be_expired && self.remove_if_expired(step, candidate)? {
            return Ok(Disposition::Removed);
        }
        let (Some(dead_letters), Some(delivery)) =
            (step.dead_letters_of(candidate), &candidate.delivery)
        else {
            return Ok(Disposition::Deliver);
        };
        if step.confirmed_count(delivery) < dead_letters.receives_max {
            return self.postpone(step, candidate.seq, delivery.clone());
        }
        if !step.has_move_space() {
            // The later messages must stay available, because consuming them frees space.
            return self.hide_dead_letter(
                step,
                candidate.seq,
                delivery.clone(),
                step.now.0 + SPACE_WAIT_MS,
            );
        }
        if !step.has_move_budget() {
            return Ok(Disposition::Blocked);
        }
        let target = dead_letters.target.clone().unwrap_or_default();
        let (partition, shard) = choose_target(&target, &candidate.group_id, candidate.seq);
        let stored = self.read_message(step, candidate.lane, candidate.seq)?;
        let stored = stored
            .ok_or_else(|| corrupt("a delivery record refers to a message that does not exist"))?;
        let message = TransferredMessage {
            envelope: stored.envelope,
            sent_at_ms: step.to_wall_ms(stored.sent_at.0),
            group_id: candidate.group_id.clone(),
            receive_count: delivery.receive_count,
            first_received_at_ms: step.to_wall_ms(delivery.first_received_at_ms),
            source: Some(self.id.into()),
            dead_letter_source: dead_letters.source_arn.clone(),
            r#move: None,
            tenant: candidate.tenant,
            // A message that only passes through this queue keeps its cause.
            cause: Some(delivery.cause.clone()).filter(|cause| !cause.is_empty()),
        };
        step.push_transfer(shard, partition, message);
        self.remove_received(step, candidate.seq, delivery.clone())?;
        Ok(Disposition::Removed)
    }

    /// Removes a visible message if its retention period has expired. Returns `true` if the message
    /// was removed.
    fn remove_if_expired<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        candidate: &Candidate,
    ) -> Result<bool, StoreError> {
        let row = step
            .txn
            .get(&self.keys.message(candidate.lane, candidate.seq))?;
        let row = row.ok_or_else(|| corrupt("a selected message is missing"))?;
        let (head, _) = MessageHead::decode(&row)?;
        if !step.is_expired(head.sent_at) {
            return Ok(false);
        }
        match &candidate.delivery {
            Some(delivery) => self.remove_received(step, candidate.seq, delivery.clone())?,
            None => self.remove_unreceived(step, candidate.lane, candidate.seq, &head)?,
        }
        step.discards.retention += 1;
        Ok(true)
    }
}

/// Returns `true` if the target's partition count, shard count and list of shards are valid.
pub(crate) fn is_valid_target(target: &TransferTarget) -> bool {
    let counts = [target.partition_count, target.shard_count];
    let is_count = |count: &u32| (1..=u32::from(u16::MAX)).contains(count);
    counts.iter().all(is_count)
        && [0, target.partition_count as usize].contains(&target.shards.len())
        && target
            .shards
            .iter()
            .all(|shard| *shard < u32::from(u16::MAX))
}

/// Returns the destination partition for a message, and the shard that hosts that partition.
pub(super) fn choose_target(
    target: &TransferTarget,
    group_id: &str,
    seq: u64,
) -> (PartitionId, ShardId) {
    assert!(
        is_valid_target(target),
        "the transfer target should already have been validated"
    );
    let (queue, count) = (QueueId(target.queue), target.partition_count as u16);
    let partition = if group_id.is_empty() {
        let index = (seq % u64::from(count)) as u16;
        PartitionId { queue, index }
    } else {
        PartitionId::for_message_group(queue, count, group_id)
    };
    (partition, shard_of(target, partition.index))
}

pub(crate) fn shard_of(target: &TransferTarget, index: u16) -> ShardId {
    let queue = QueueId(target.queue);
    match target.shards.get(usize::from(index)) {
        Some(shard) => ShardId(*shard as u16),
        None => PartitionId { queue, index }.shard(target.shard_count as u16),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn target(shards: &[u32]) -> TransferTarget {
        TransferTarget {
            queue: 7,
            partition_count: 3,
            shard_count: 8,
            shards: shards.to_vec(),
        }
    }

    #[test]
    fn a_list_of_shards_changes_the_shard_but_not_the_partition() {
        let listed = [200, 4, 31];
        for (group, seq) in [("", 0), ("", 1), ("", 2), ("a", 0), ("b", 0), ("c", 0)] {
            let (partition, shard) = choose_target(&target(&[]), group, seq);
            assert_eq!(shard, partition.shard(8));
            let shard = ShardId(listed[usize::from(partition.index)] as u16);
            assert_eq!(
                choose_target(&target(&listed), group, seq),
                (partition, shard)
            );
        }
    }

    #[test]
    fn a_list_must_have_a_valid_shard_for_each_partition() {
        assert!(is_valid_target(&target(&[1, 2, 3])));
        for shards in [&[1, 2][..], &[1, 2, 3, 4], &[1, 2, 1 << 16]] {
            assert!(!is_valid_target(&target(shards)), "{shards:?}");
        }
    }
}
