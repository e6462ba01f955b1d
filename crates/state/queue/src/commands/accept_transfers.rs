use prost::Message;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{
    AcceptTransfers, Addressee, FanOutBatch, MessageEnvelope, NewMessage, Outcome, Recipient,
    RejectionReason, Transfer, Transferred,
};
use squorum_store::{StoreError, Txn};
use squorum_types::{Feature, PartitionId, QueueId, ShardId};

use super::{TRANSFERS_MAX, done, rejected, send};
use crate::inbox::Inbox;
use crate::outbox::targets_of;
use crate::shard::Shard;

/// Accepts messages from another shard. Each transfer is applied exactly once, even if it is sent
/// repeatedly.
pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    accept: &AcceptTransfers,
) -> Result<Outcome, StoreError> {
    let Ok(source) = u16::try_from(accept.source_shard).map(ShardId) else {
        return Ok(rejected(RejectionReason::Malformed));
    };
    let mut inbox = Inbox::load(txn, shard.keys, source)?;
    // The source is only ahead of the inbox if one of the two shards has been recovered. It cannot
    // supply the missing numbers, so stop waiting for them.
    if Feature::Placement.is_enabled_at(shard.feature_level()) {
        inbox.skip_to(accept.settled_below);
    }
    let Some(new) = new_transfers(&accept.transfers, inbox.next_number()) else {
        return Ok(rejected(RejectionReason::Malformed));
    };
    for transfer in new {
        if transfer.fan_out_batch.is_none() && target_of(transfer).is_none() {
            return Ok(rejected(RejectionReason::Malformed));
        }
        for target in targets_of(transfer) {
            // If we don't know one of the target queues yet, reject the whole command before
            // changing anything. The sender will configure that queue on this shard and then retry.
            if !is_queue_known(shard, txn, QueueId(target.queue))? {
                return Ok(rejected(RejectionReason::VersionUnknown));
            }
        }
    }
    inbox.settle(accept.settled_below);
    for transfer in new {
        let accepted = store_transfer(shard, txn, transfer)?;
        inbox.advance(accepted);
    }
    let outcome = Outcome {
        kind: Some(Kind::Transferred(Transferred {
            below: inbox.next_number(),
            gone: inbox.gone().to_vec(),
        })),
    };
    inbox.save(txn, shard.keys);
    Ok(outcome)
}

/// Returns the transfers that have not been applied yet. `next` is the next transfer number that
/// this shard expects.
///
/// Returns `None` if the transfer numbers are not consecutive and in ascending order, or if there
/// are too many transfers.
fn new_transfers(transfers: &[Transfer], next: u64) -> Option<&[Transfer]> {
    let first = transfers.first().map_or(next, |transfer| transfer.number);
    let known = usize::try_from(next.checked_sub(first)?).ok()?;
    let numbers = transfers.iter().map(|transfer| transfer.number);
    let in_order = numbers.eq(first..first + transfers.len() as u64);
    (in_order && transfers.len() <= TRANSFERS_MAX)
        .then(|| transfers.get(known..).unwrap_or_default())
}

fn target_of(transfer: &Transfer) -> Option<PartitionId> {
    transfer.message.as_ref()?;
    PartitionId::try_from(transfer.target.as_ref()?).ok()
}

/// Returns `true` if the queue has been configured or dropped on this shard.
fn is_queue_known<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    queue: QueueId,
) -> Result<bool, StoreError> {
    let row = shard.queues.get(txn, shard.keys, queue)?;
    Ok(row.is_some_and(|row| row.dropped || row.settings.is_some()))
}

/// Stores the message that an incoming transfer carries. If the message was published to a topic,
/// each recipient gets a copy. Returns `false` if the message cannot be stored and must go back to
/// the source shard.
fn store_transfer<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    transfer: &Transfer,
) -> Result<bool, StoreError> {
    if let Some(fan_out_batch) = &transfer.fan_out_batch {
        for recipient in &fan_out_batch.recipients {
            deliver(shard, txn, fan_out_batch, recipient)?;
        }
        return Ok(true);
    }
    let (Some(target), Some(message)) = (target_of(transfer), &transfer.message) else {
        return Ok(false);
    };
    let queue = shard.queues.live(txn, shard.keys, target.queue)?;
    // Check that the message suits the type of the queue. FIFO queues require a message group ID,
    // and standard queues do not accept one.
    let matches_queue_type = |fifo: bool| fifo != message.group_id.is_empty();
    let Some(queue) = queue.filter(|queue| matches_queue_type(queue.settings().fifo)) else {
        return Ok(false);
    };
    shard.in_partition(txn, target, &queue, false, |partition, step| {
        partition.advance(step)?;
        partition.accept_transfer(step, message)?;
        Ok(done())
    })?;
    Ok(true)
}

/// Returns `true` if the recipient gets an ordinary message rather than a notification.
pub(super) fn is_direct(recipient: &Recipient) -> bool {
    recipient.direct.is_some() && recipient.subscription.is_empty()
}

/// Delivers a copy of a published message to one subscribed queue. The copy is discarded if the
/// queue has been deleted since the message was published.
pub(super) fn deliver<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    fan_out_batch: &FanOutBatch,
    recipient: &Recipient,
) -> Result<(), StoreError> {
    let Some(Ok(target)) = recipient.partition.as_ref().map(PartitionId::try_from) else {
        return Ok(());
    };
    let Some(queue) = shard.queues.live(txn, shard.keys, target.queue)? else {
        shard.discards.queue_deleted += 1;
        return Ok(());
    };
    // Add the `addressee` and the `cause` by appending them to the encoded envelope. Protobuf merges
    // the fields of concatenated messages, so we don't need to decode the envelope.
    let label = MessageEnvelope {
        addressee: (!is_direct(recipient)).then(|| Addressee {
            subscription: recipient.subscription.clone(),
            is_raw: recipient.is_raw,
            seq: fan_out_batch.seq,
        }),
        cause: recipient.cause.clone(),
        ..MessageEnvelope::default()
    };
    let copy = NewMessage {
        envelope: [&fan_out_batch.envelope[..], &label.encode_to_vec()]
            .concat()
            .into(),
        id: recipient.id.clone(),
        delay_ms: (recipient.direct).map_or(queue.settings().delay_ms, |it| it.delay_ms),
        group_id: fan_out_batch.group_id.clone(),
        deduplication_hash: recipient.deduplication_hash.clone(),
        tenant: fan_out_batch.tenant,
        deliver_at_ms: recipient.direct.map_or(0, |it| it.deliver_at_ms),
    };
    shard.in_partition(txn, target, &queue, false, |partition, step| {
        send::run(partition, step, &[copy])
    })?;
    Ok(())
}
