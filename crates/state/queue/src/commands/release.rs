use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{DeliveryReference, Outcome, Received, RejectionReason, Release};
use squorum_store::{StoreError, Txn};
use squorum_types::PartitionId;

use super::{done, rejected, released};
use crate::partition::{CommandId, Partition};
use crate::session::CommandStatus;
use crate::shard::Shard;
use crate::step::Step;

/// Undoes a receive that reached no client or function. If the receive has not been applied yet, we
/// mark it as released, so that it has no effect when it is applied later.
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
            undo(shard, txn, CommandId { session, number }, &received)?;
            let keys = shard.keys;
            shard
                .session(session)?
                .replace(txn, keys, number, released())?;
        }
        CommandStatus::Outcome(_) => {}
    }
    Ok(done())
}

fn undo<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    receive: CommandId,
    received: &Received,
) -> Result<(), StoreError> {
    let Some(Ok(id)) = received.partition.as_ref().map(PartitionId::try_from) else {
        return Ok(());
    };
    let Some(queue) = shard.queues.live(txn, shard.keys, id.queue)? else {
        return Ok(());
    };
    shard.in_partition(txn, id, &queue, false, |partition, step| {
        undo_in(partition, step, receive, received)?;
        Ok(done())
    })?;
    Ok(())
}

fn undo_in<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    receive: CommandId,
    received: &Received,
) -> Result<(), StoreError> {
    partition.advance(step)?;
    // The client may have retried the receive with the same attempt ID, in which case the retry
    // returned the same messages. The client now holds those messages, so they must stay in flight.
    let attempt = received.attempt_hash.first_chunk::<16>().copied();
    let is_last_holder = match attempt {
        Some(attempt) => partition.release_attempt(step, attempt, &received.messages)?,
        None => true,
    };
    let mut undone = Vec::new();
    for delivered in &received.messages {
        let (seq, delivery_number) = (delivered.seq, delivered.delivery_number);
        let Some(row) = partition.delivery_row(step.txn, seq)? else {
            continue;
        };
        let is_held = row.deadline_ms > step.now.0 && !row.is_waiting;
        let is_current = row.delivery_number == delivery_number;
        // The first case needs no list of open receives, which rows lack below feature level 18.
        if is_last_holder && is_current && (is_held || row.is_visibility_changed) {
            partition.undo_delivery(step, seq, row)?;
        } else if partition.undo_receive(step, seq, row, receive)? {
            undone.push(DeliveryReference {
                seq,
                delivery_number,
            });
        }
    }
    match attempt.filter(|_| !undone.is_empty()) {
        Some(attempt) => partition.remove_from_attempt(step, attempt, &undone),
        None => Ok(()),
    }
}
