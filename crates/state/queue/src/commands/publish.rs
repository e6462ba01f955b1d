use std::collections::BTreeMap;

use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{
    FanOutBatch, Outcome, Publication, Publish, Published, Recipient, RejectionReason, SentMessage,
    TransferReference,
};
use squorum_store::{StoreError, Txn};
use squorum_types::{Feature, PartitionId, QueueId, ShardId};

use super::accept_transfers::{deliver, is_direct};
use super::rejected;
use crate::publications;
use crate::restore_state::RestoreState;
use crate::shard::Shard;

/// Delivers published messages to the subscribed queues, either directly or through the outbox. The
/// command is atomic, so it either succeeds for every recipient or has no effect.
pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    publish: &Publish,
) -> Result<Outcome, StoreError> {
    if !Feature::Topics.is_enabled_at(shard.feature_level())
        || !publish.publications.iter().all(is_valid_publication)
    {
        return Ok(rejected(RejectionReason::Malformed));
    }
    let is_full =
        |target| shard.outbox.fan_out_batches_for(target) >= shard.limits.fan_out_batches_max;
    let recipients = publish.publications.iter().flat_map(recipients_of);
    if recipients.map(shard_of).any(is_full) {
        return Ok(rejected(RejectionReason::OutboxFull));
    }
    let (keys, now) = (shard.keys, shard.clock());
    let (mut messages, mut last_numbers) = (Vec::new(), BTreeMap::new());
    for publication in &publish.publications {
        let mut sent = SentMessage::default();
        if !publication.deduplication_hash.is_empty() {
            let floor = shard.row.seq_floor();
            sent = publications::deduplicate(txn, keys, now, floor, publication)?;
            publications::expire(txn, keys, now, floor, shard.limits.step_budget)?;
        }
        shard.discards.duplicate += u64::from(!sent.duplicate_of.is_empty());
        if sent.duplicate_of.is_empty() {
            let bytes_max = shard.limits.moved_bytes_max;
            let fan_out_batches = publication.fan_out_batches.iter();
            for (target, fan_out_batch) in
                fan_out_batches.flat_map(|fan_out_batch| split(fan_out_batch, sent.seq, bytes_max))
            {
                if target != shard.id || !deliver_locally(shard, txn, &fan_out_batch)? {
                    last_numbers.insert(
                        target,
                        shard.outbox.push_fan_out_batch(txn, target, fan_out_batch),
                    );
                }
            }
        }
        messages.push(sent);
    }
    let transfers = last_numbers
        .into_iter()
        .map(|(target, number)| TransferReference {
            target_shard: target.0.into(),
            number,
        });
    let transfers = transfers.collect();
    Ok(Outcome {
        kind: Some(Kind::Published(Published {
            messages,
            transfers,
        })),
    })
}

/// Tries to deliver a published message directly to queues on this shard, bypassing the outbox.
///
/// Returns `false` if the batch must go through the outbox instead. This happens in three cases:
///
/// - The batch is ordered, and could overtake earlier messages in the outbox.
/// - The current entry has already copied as many bytes as it is allowed to.
/// - One of the queues is not configured on this shard or has been dropped. The outbox relay has to
///   resolve this.
fn deliver_locally<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    fan_out_batch: &FanOutBatch,
) -> Result<bool, StoreError> {
    let overtakes = is_ordered(fan_out_batch) && shard.outbox.fan_out_batches_for(shard.id) > 0;
    if overtakes || shard.moved_bytes >= shard.limits.moved_bytes_max {
        return Ok(false);
    }
    for partition in fan_out_batch
        .recipients
        .iter()
        .filter_map(|it| it.partition)
    {
        if shard
            .queues
            .live(txn, shard.keys, QueueId(partition.queue))?
            .is_none()
        {
            return Ok(false);
        }
    }
    for recipient in &fan_out_batch.recipients {
        deliver(shard, txn, fan_out_batch, recipient)?;
        shard.moved_bytes += fan_out_batch.envelope.len();
    }
    Ok(true)
}

/// Returns `true` if the batch comes from a FIFO topic, or is a direct send to a FIFO queue.
fn is_ordered(fan_out_batch: &FanOutBatch) -> bool {
    let has_direct = || fan_out_batch.recipients.iter().any(is_direct);
    fan_out_batch.seq > 0 || (!fan_out_batch.group_id.is_empty() && has_direct())
}

/// Splits a fan-out batch by destination shard. If the copies for one shard would add up to more
/// than `bytes_max` bytes, that shard's recipients are spread over several batches.
fn split(fan_out_batch: &FanOutBatch, seq: u64, bytes_max: usize) -> Vec<(ShardId, FanOutBatch)> {
    let mut recipients = fan_out_batch.recipients.clone();
    recipients.sort_by_key(shard_of);
    let copies_max = (bytes_max / fan_out_batch.envelope.len()).max(1);
    let by_shard = recipients.chunk_by(|one, other| one.shard == other.shard);
    let parts = by_shard.flat_map(|recipients| recipients.chunks(copies_max));
    let parts = parts.map(|recipients| {
        let part = FanOutBatch {
            envelope: fan_out_batch.envelope.clone(),
            recipients: recipients.to_vec(),
            group_id: fan_out_batch.group_id.clone(),
            tenant: fan_out_batch.tenant,
            seq,
        };
        (shard_of(&recipients[0]), part)
    });
    parts.collect()
}

fn recipients_of(publication: &Publication) -> impl Iterator<Item = &Recipient> {
    publication
        .fan_out_batches
        .iter()
        .flat_map(|fan_out_batch| &fan_out_batch.recipients)
}

fn shard_of(recipient: &Recipient) -> ShardId {
    ShardId(
        u16::try_from(recipient.shard)
            .expect("the shard number was checked when the publication was validated"),
    )
}

fn is_valid_publication(publication: &Publication) -> bool {
    let has_valid_target = |recipient: &Recipient| {
        let partition = recipient.partition.as_ref().map(PartitionId::try_from);
        matches!(partition, Some(Ok(_))) && u16::try_from(recipient.shard).is_ok()
    };
    publication.id.len() == 16
        && matches!(publication.deduplication_hash.len(), 0 | 16)
        && publication
            .fan_out_batches
            .iter()
            .all(|fan_out_batch| !fan_out_batch.envelope.is_empty())
        && recipients_of(publication).all(has_valid_target)
}
