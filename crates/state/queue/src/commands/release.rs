use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{Outcome, Received, RejectionReason, Release};
use squorum_store::{StoreError, Txn};
use squorum_types::PartitionId;

use super::{done, rejected, released};
use crate::partition::Partition;
use crate::session::CommandStatus;
use crate::shard::Shard;
use crate::step::Step;

/// Undoes a receive whose client has disconnected or whose function is unavailable. If the receive
/// has not been applied yet, we mark it as released, so that it has no effect when it is applied
/// later.
pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    session: u64,
    own_number: u64,
    release: &Release,
) -> Result<Outcome, StoreError> {
    let number = release.receive_number;
    if number == 0 || number == own_number {
        return Ok(rejected(RejectionReason::Malformed));
    }
    let keys = shard.keys;
    match shard.session(session)?.command_status(txn, keys, number)? {
        CommandStatus::Acknowledged => {}
        CommandStatus::New => shard.session(session)?.remember(number, released()),
        CommandStatus::Outcome(Outcome {
            kind: Some(Kind::Received(received)),
        }) => {
            undo(shard, txn, &received)?;
            let keys = shard.keys;
            shard
                .session(session)?
                .replace(txn, keys, number, released())?;
        }
        CommandStatus::Outcome(_) => {}
    }
    Ok(done())
}

fn undo<T: Txn>(shard: &mut Shard, txn: &mut T, received: &Received) -> Result<(), StoreError> {
    let Some(Ok(id)) = received.partition.as_ref().map(PartitionId::try_from) else {
        return Ok(());
    };
    let Some(queue) = shard.queues.live(txn, shard.keys, id.queue)? else {
        return Ok(());
    };
    shard.in_partition(txn, id, &queue, false, |partition, step| {
        undo_in(partition, step, received)?;
        Ok(done())
    })?;
    Ok(())
}

fn undo_in<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    received: &Received,
) -> Result<(), StoreError> {
    partition.advance(step)?;
    // The client may have retried the receive with the same attempt ID, in which case the retry
    // returned the same messages. The client now holds those messages, so they must stay in flight.
    if let Some(attempt) = received.attempt_hash.first_chunk::<16>()
        && !partition.release_attempt(step, *attempt, &received.messages)?
    {
        return Ok(());
    }
    for delivered in &received.messages {
        let delivery = partition.delivery_row(step.txn, delivered.seq)?;
        let current = delivery.filter(|row| {
            let is_held = row.deadline_ms > step.now.0 && !row.is_waiting;
            let can_undo = is_held || row.is_visibility_changed;
            row.delivery_number == delivered.delivery_number && can_undo
        });
        if let Some(delivery) = current {
            partition.undo_delivery(step, delivered.seq, delivery)?;
        }
    }
    Ok(())
}
