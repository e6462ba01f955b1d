//! The reference model for transfers between shards.

use std::collections::BTreeMap;

use bytes::Bytes;
use squorum_proto::queue as proto;
use squorum_types::{PartitionId, QueueId};

/// The pending transfers to one shard, and the next transfer number to assign.
#[derive(Debug)]
pub(crate) struct Waiting {
    pub(crate) next_number: u64,
    pub(crate) transfers: Vec<proto::Transfer>,
}

/// The state of incoming transfers from one shard.
#[derive(Debug)]
pub(super) struct Inbox {
    pub(super) next_number: u64,
    pub(super) gone: Vec<u64>,
}

#[derive(Debug, Default)]
pub(crate) struct Outbox {
    /// The pending transfers, keyed by target shard.
    pub(crate) waiting: BTreeMap<u16, Waiting>,
}

impl Outbox {
    pub(crate) fn len(&self) -> u64 {
        let lengths = self.waiting.values();
        lengths.map(|waiting| waiting.transfers.len() as u64).sum()
    }

    pub(super) fn is_full<'t>(
        &self,
        targets: impl IntoIterator<Item = &'t proto::TransferTarget>,
        feature_level: u32,
        limit: u64,
    ) -> bool {
        if feature_level < 10 {
            return self.len() >= limit;
        }
        targets.into_iter().any(|target| {
            (0..target.partition_count as u16).any(|index| {
                let queue = QueueId(target.queue);
                let shard = PartitionId { queue, index }.shard(target.shard_count as u16);
                let waiting = self.waiting.get(&shard.0);
                waiting.is_some_and(|it| it.transfers.len() as u64 >= limit)
            })
        })
    }

    pub(super) fn push(
        &mut self,
        target: &proto::TransferTarget,
        seq: u64,
        message: proto::TransferredMessage,
    ) {
        let queue = QueueId(target.queue);
        let partition = if message.group_id.is_empty() {
            PartitionId {
                queue,
                index: (seq % u64::from(target.partition_count)) as u16,
            }
        } else {
            PartitionId::for_message_group(queue, target.partition_count as u16, &message.group_id)
        };
        let shard = partition.shard(target.shard_count as u16).0;
        let waiting = self.waiting.entry(shard).or_insert(Waiting {
            next_number: 1,
            transfers: Vec::new(),
        });
        waiting.transfers.push(proto::Transfer {
            number: waiting.next_number,
            target: Some(partition.into()),
            message: Some(message),
            fan_out_batch: None,
        });
        waiting.next_number += 1;
    }

    /// Removes and returns the transfers that the target shard has acknowledged.
    pub(super) fn truncate(&mut self, shard: u16, below: u64) -> Vec<proto::Transfer> {
        let Some(waiting) = self.waiting.get_mut(&shard) else {
            return Vec::new();
        };
        let acknowledged = waiting.transfers.iter();
        let acknowledged = acknowledged
            .filter(|transfer| transfer.number < below)
            .count();
        waiting.transfers.drain(..acknowledged).collect()
    }
}

/// Returns the envelope that a message is expected to have after it arrives.
pub(super) fn envelope_of(message: &proto::TransferredMessage) -> Bytes {
    let source = message.dead_letter_source.as_bytes();
    // Encode field 10 as a length-delimited string, even if it is empty.
    let field = [&[10 << 3 | 2, source.len() as u8], source].concat();
    [&message.envelope[..], &field].concat().into()
}

/// Returns the encoded `id_changes` field that the shard appends to a transferred message at
/// feature level 5 and above. `partition` and `seq` identify where the message is stored on
/// arrival.
pub(super) fn id_change_of(
    message: &proto::TransferredMessage,
    (partition, seq): (&proto::Partition, u64),
    clock_ms: u64,
) -> Vec<u8> {
    let mut change = if message.r#move.is_some() {
        let id = squorum_types::MessageId::for_moved_message(
            partition.try_into().unwrap(),
            seq,
            clock_ms,
        );
        [&[1 << 3 | 2, 16], &id.0[..]].concat()
    } else if message.group_id.is_empty() {
        return Vec::new();
    } else {
        vec![2 << 3 | 2, 0]
    };
    if message.sent_at_ms != 0 {
        prost::encoding::uint64::encode(3, &message.sent_at_ms, &mut change);
    }
    [&[12 << 3 | 2, change.len() as u8], &change[..]].concat()
}
