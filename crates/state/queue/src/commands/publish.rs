use std::collections::BTreeMap;

use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{
    Outcome, Parcel, Publication, Publish, Published, Recipient, Refusal, SentMessage,
    TransferReference,
};
use squorum_store::{StoreError, Txn};
use squorum_types::{PartitionId, QueueId, ShardId};

use super::accept_transfers::deliver;
use super::refused;
use crate::publications;
use crate::shard::Shard;

/// The feature level that brings this command.
const LEVEL: u32 = 4;

/// Delivers publications or puts them into the outbox, for all their recipients or for none.
pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    publish: &Publish,
) -> Result<Outcome, StoreError> {
    if shard.feature_level() < LEVEL || !publish.publications.iter().all(is_well_formed) {
        return Ok(refused(Refusal::Malformed));
    }
    let is_full = |target| shard.outbox.parcels_for(target) >= shard.limits.parcels_max;
    let recipients = publish.publications.iter().flat_map(recipients_of);
    if recipients.map(shard_of).any(is_full) {
        return Ok(refused(Refusal::OutboxFull));
    }
    let (keys, now) = (shard.keys, shard.clock());
    let (mut messages, mut last_numbers) = (Vec::new(), BTreeMap::new());
    for publication in &publish.publications {
        let mut sent = SentMessage::default();
        if !publication.deduplication_hash.is_empty() {
            sent = publications::remember(txn, keys, now, publication)?;
            publications::forget(txn, keys, now, shard.limits.step_budget)?;
        }
        shard.discards.duplicate += u64::from(!sent.duplicate_of.is_empty());
        if sent.duplicate_of.is_empty() {
            let bytes_max = shard.limits.moved_bytes_max;
            let parcels = publication.parcels.iter();
            for (target, parcel) in parcels.flat_map(|parcel| split(parcel, sent.seq, bytes_max)) {
                if target != shard.id || !deliver_here(shard, txn, &parcel)? {
                    last_numbers.insert(target, shard.outbox.push_parcel(txn, target, parcel));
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

/// Spares a parcel for this shard's own queues the outbox. False if it has to go there: it would overtake a
/// FIFO topic's earlier ones, the entry has copied enough, or only the pump can tell of one of its queues.
fn deliver_here<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    parcel: &Parcel,
) -> Result<bool, StoreError> {
    let overtakes = parcel.seq > 0 && shard.outbox.parcels_for(shard.id) > 0;
    if overtakes || shard.moved_bytes >= shard.limits.moved_bytes_max {
        return Ok(false);
    }
    for partition in parcel.recipients.iter().filter_map(|it| it.partition) {
        if shard
            .queues
            .live(txn, shard.keys, QueueId(partition.queue))?
            .is_none()
        {
            return Ok(false);
        }
    }
    for recipient in &parcel.recipients {
        deliver(shard, txn, parcel, recipient)?;
        shard.moved_bytes += parcel.envelope.len();
    }
    Ok(true)
}

/// One parcel for each shard; more where a shard's copies would be more than `bytes_max`.
fn split(parcel: &Parcel, seq: u64, bytes_max: usize) -> Vec<(ShardId, Parcel)> {
    let mut recipients = parcel.recipients.clone();
    recipients.sort_by_key(shard_of);
    let copies_max = (bytes_max / parcel.envelope.len()).max(1);
    let by_shard = recipients.chunk_by(|one, other| one.shard == other.shard);
    let parts = by_shard.flat_map(|recipients| recipients.chunks(copies_max));
    let parts = parts.map(|recipients| {
        let part = Parcel {
            envelope: parcel.envelope.clone(),
            recipients: recipients.to_vec(),
            group_id: parcel.group_id.clone(),
            tenant: parcel.tenant,
            seq,
        };
        (shard_of(&recipients[0]), part)
    });
    parts.collect()
}

fn recipients_of(publication: &Publication) -> impl Iterator<Item = &Recipient> {
    publication
        .parcels
        .iter()
        .flat_map(|parcel| &parcel.recipients)
}

fn shard_of(recipient: &Recipient) -> ShardId {
    ShardId(u16::try_from(recipient.shard).expect("the publication is well formed"))
}

fn is_well_formed(publication: &Publication) -> bool {
    let has_place = |recipient: &Recipient| {
        let partition = recipient.partition.as_ref().map(PartitionId::try_from);
        matches!(partition, Some(Ok(_))) && u16::try_from(recipient.shard).is_ok()
    };
    publication.id.len() == 16
        && matches!(publication.deduplication_hash.len(), 0 | 16)
        && publication
            .parcels
            .iter()
            .all(|parcel| !parcel.envelope.is_empty())
        && recipients_of(publication).all(has_place)
}
