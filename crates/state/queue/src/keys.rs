//! Key layout for all rows of a shard.
//!
//! Integers are encoded big-endian so that keys sort in numeric order.
//!
//! | Component | Bytes | Description |
//! |---|---|---|
//! | group | 4 | The shard's Raft group |
//! | table | 1 | A [`Table`]. Table 0 is reserved for the consensus layer. |
//! | queue, index | 8 + 2 | The partition |
//! | generation | 4 | Present only in tables that a purge clears |
//! | suffix | varies | Defined by each table |
//!
//! The layout is part of the on-disk format, so table numbers must never be changed or reused.
//! Numbers 50 to 99 are reserved for transfers between shards, and 100 to 119 for users and
//! policies.

use std::ops::Range;

use bytes::Bytes;
use squorum_store::{BODY_TABLE, Key};
use squorum_types::{GroupId, PartitionId, QueueId, ShardId};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub(crate) enum Table {
    /// The shard's own state, stored in a single row.
    Shard = 1,
    /// Gateway sessions, keyed by session ID.
    Session = 2,
    /// Command outcomes that the gateway has not acknowledged yet. A row can hold several outcomes,
    /// and is keyed by session ID and the number of its first command.
    Outcomes = 3,
    /// Queue settings, keyed by queue ID.
    Queue = 10,
    /// Partition state, keyed by queue ID and partition index.
    Partition = 11,
    /// Messages, keyed by partition, generation, priority (1 byte), lane (4 bytes) and sequence
    /// number.
    Message = BODY_TABLE,
    /// The delivery state of received messages, keyed by partition, generation and sequence number.
    Delivery = 13,
    /// In-flight messages, keyed by partition, generation, visibility deadline and sequence number.
    Deadline = 14,
    /// Visible messages that cannot be found by reading from the partition's cursor, such as those
    /// whose visibility timeout has expired. Keyed by partition, generation, sort order and
    /// sequence number.
    Ready = 15,
    /// Delayed messages, keyed by partition, generation, due time and sequence number.
    Delay = 16,
    /// Deduplication records, keyed by partition, generation and a 16-byte hash.
    Deduplication = 17,
    /// Expiry index for deduplication records, keyed by partition, generation, expiry time and
    /// hash. The value lists further hashes that expire at the same time.
    DeduplicationExpiry = 18,
    /// FIFO message groups, keyed by partition, generation and group ID.
    Group = 19,
    /// The messages in each FIFO group, keyed by partition, generation, group ID, a NUL byte and
    /// sequence number.
    GroupMessage = 20,
    /// FIFO message groups that have a message ready for delivery. The key consists of the
    /// partition, the generation, the group's position in the queue and the sequence number of its
    /// first message.
    Available = 21,
    /// Receive attempts, keyed by partition, generation and a 16-byte hash.
    Attempt = 22,
    /// Expiry index for receive attempts, keyed by partition, generation, expiry time and hash.
    AttemptExpiry = 23,
    /// The send times of messages that were transferred from other queues, keyed by partition,
    /// generation, send time and sequence number. A transferred message can keep its original send
    /// time, so it may expire earlier than the messages that were stored before it. This index is
    /// used to find such messages.
    Expiry = 24,
    /// Tenant state, keyed by partition, generation and tenant (4 bytes).
    Tenant = 25,
    /// The first visible message of each tenant, keyed by partition, generation, order and sequence
    /// number.
    TenantHead = 26,
    /// Each tenant's visible messages, except for its first one, which is in `TenantHead`. Keyed by
    /// partition, generation, tenant (4 bytes), sort order and sequence number.
    TenantMessage = 27,
    /// The names of named messages, keyed by partition, generation and name.
    Name = 28,
    /// Generations awaiting garbage collection after a purge or drop, keyed by queue ID, partition
    /// index and generation.
    Garbage = 40,
    /// Outgoing transfers, keyed by target shard and transfer number.
    Outbox = 50,
    /// The range of pending transfer numbers, keyed by target shard.
    OutboxHead = 51,
    /// The progress of incoming transfers, keyed by source shard.
    Inbox = 52,
    /// A single row that records which FIFO topic messages still have a deduplication record.
    Publications = 53,
    /// Deduplication records of FIFO topics, keyed by a 16-byte hash.
    Publication = 54,
    /// Expiry times of FIFO topic deduplication records, keyed by sequence number.
    PublicationExpiry = 55,
}

/// The tables whose keys include a partition generation.
pub(crate) const GENERATION_TABLES: [Table; 17] = [
    Table::Message,
    Table::Delivery,
    Table::Deadline,
    Table::Ready,
    Table::Delay,
    Table::Deduplication,
    Table::DeduplicationExpiry,
    Table::Group,
    Table::GroupMessage,
    Table::Available,
    Table::Attempt,
    Table::AttemptExpiry,
    Table::Expiry,
    Table::Tenant,
    Table::TenantHead,
    Table::TenantMessage,
    Table::Name,
];

/// The lane (section of the message table) for ordinary messages. Receives read this lane in send
/// order, starting at the partition's cursor.
pub(crate) const ORDINARY_LANE: u32 = 0;
/// The lane (section of the message table) for messages that receives find through an index. A
/// message is stored here if it was sent with a delay, belongs to a tenant, or was transferred from
/// another queue.
pub(crate) const INDEXED_LANE: u32 = u32::MAX;
const ORDINARY_PRIORITY: u8 = 0;

/// Returns the key range of a shard's state, excluding the rows owned by the consensus layer.
pub fn shard_range(shard: ShardId) -> Range<Bytes> {
    let group = GroupId::for_shard(shard).0;
    let start = [&group.to_be_bytes()[..], &[1]].concat();
    start.into()..Bytes::copy_from_slice(&(group + 1).to_be_bytes())
}

/// Returns the key range that contains a partition's messages.
pub fn messages_range(shard: ShardId, partition: PartitionId) -> Range<Bytes> {
    let start = ShardKeys::new(shard)
        .start(Table::Message)
        .with(partition.queue.0.to_be_bytes())
        .with(partition.index.to_be_bytes());
    // The next component of the key is the generation. A generation never reaches `u32::MAX`, so we
    // can use that value as the upper bound of the range.
    let end = start.clone().with([u8::MAX; 4]);
    start.into()..end.into()
}

/// Key builder for one shard.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ShardKeys {
    group: u32,
}

impl ShardKeys {
    pub(crate) fn new(shard: ShardId) -> ShardKeys {
        ShardKeys {
            group: GroupId::for_shard(shard).0,
        }
    }

    fn start(&self, table: Table) -> Key {
        Key::from(self.group.to_be_bytes()).with([table as u8])
    }

    /// Returns the full key of a backup row, whose key starts with the table number.
    pub(crate) fn of_backup_row(&self, key: &[u8]) -> Key {
        Key::from(self.group.to_be_bytes()).with(key)
    }

    pub(crate) fn shard(&self) -> Key {
        self.start(Table::Shard)
    }

    pub(crate) fn session(&self, session: u64) -> Key {
        self.start(Table::Session).with(session.to_be_bytes())
    }

    pub(crate) fn outcomes(&self, session: u64, first_number: u64) -> Key {
        self.start(Table::Outcomes)
            .with(session.to_be_bytes())
            .with(first_number.to_be_bytes())
    }

    pub(crate) fn queue(&self, queue: QueueId) -> Key {
        self.start(Table::Queue).with(queue.0.to_be_bytes())
    }

    pub(crate) fn partition(&self, partition: PartitionId) -> Key {
        self.start(Table::Partition)
            .with(partition.queue.0.to_be_bytes())
            .with(partition.index.to_be_bytes())
    }

    pub(crate) fn outbox(&self, target: ShardId, number: u64) -> Key {
        self.start(Table::Outbox)
            .with(target.0.to_be_bytes())
            .with(number.to_be_bytes())
    }

    pub(crate) fn outbox_head(&self, target: ShardId) -> Key {
        self.start(Table::OutboxHead).with(target.0.to_be_bytes())
    }

    pub(crate) fn inbox(&self, source: ShardId) -> Key {
        self.start(Table::Inbox).with(source.0.to_be_bytes())
    }

    pub(crate) fn publications(&self) -> Key {
        self.start(Table::Publications)
    }

    pub(crate) fn publication(&self, hash: &[u8]) -> Key {
        self.start(Table::Publication).with(hash)
    }

    pub(crate) fn publication_expiry(&self, seq: u64) -> Key {
        self.start(Table::PublicationExpiry).with(seq.to_be_bytes())
    }

    /// Decodes the partition ID from a [`Table::Partition`] key.
    pub(crate) fn partition_of(&self, key: &[u8]) -> Option<PartitionId> {
        let name = key.get(Self::TABLE_PREFIX_BYTES..)?;
        let (queue, index) = name.split_first_chunk::<8>()?;
        let queue = QueueId(u64::from_be_bytes(*queue));
        Some(PartitionId {
            queue,
            index: u16::from_be_bytes(*index.first_chunk::<2>()?),
        })
    }

    /// Returns the key range of a queue's partition rows.
    pub(crate) fn partitions(&self, queue: QueueId) -> Range<Key> {
        prefix_range(self.start(Table::Partition).with(queue.0.to_be_bytes()))
    }

    pub(crate) fn garbage(&self, partition: PartitionId, generation: u32) -> Key {
        self.start(Table::Garbage)
            .with(partition.queue.0.to_be_bytes())
            .with(partition.index.to_be_bytes())
            .with(generation.to_be_bytes())
    }

    /// Returns the key range of an entire table.
    pub(crate) fn table(&self, table: Table) -> Range<Key> {
        prefix_range(self.start(table))
    }

    /// Length of the prefix that every key starts with. The prefix identifies the Raft group and
    /// the table.
    pub(crate) const TABLE_PREFIX_BYTES: usize = 5;

    pub(crate) fn generation(&self, partition: PartitionId, generation: u32) -> GenerationKeys {
        GenerationKeys {
            shard: *self,
            partition,
            generation,
        }
    }
}

/// Key builder for one generation of a partition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct GenerationKeys {
    shard: ShardKeys,
    partition: PartitionId,
    generation: u32,
}

impl GenerationKeys {
    /// Length of the key prefix that precedes the table-specific suffix.
    pub(crate) const PREFIX_BYTES: usize = ShardKeys::TABLE_PREFIX_BYTES + 8 + 2 + 4;

    pub(crate) fn start(&self, table: Table) -> Key {
        self.shard
            .start(table)
            .with(self.partition.queue.0.to_be_bytes())
            .with(self.partition.index.to_be_bytes())
            .with(self.generation.to_be_bytes())
    }

    /// Returns the key range of this generation's rows in `table`.
    pub(crate) fn table(&self, table: Table) -> Range<Key> {
        prefix_range(self.start(table))
    }

    pub(crate) fn message(&self, lane: u32, seq: u64) -> Key {
        self.start(Table::Message)
            .with([ORDINARY_PRIORITY])
            .with(lane.to_be_bytes())
            .with(seq.to_be_bytes())
    }

    /// Returns the key range of the messages in the ordinary lane, starting at `seq`.
    pub(crate) fn messages_from(&self, seq: u64) -> Range<Key> {
        self.message(ORDINARY_LANE, seq)..self.message(ORDINARY_LANE, u64::MAX)
    }

    /// Returns the key range of the messages in `lane` whose sequence numbers are in `seqs`.
    pub(crate) fn messages_in(&self, lane: u32, seqs: Range<u64>) -> Range<Key> {
        self.message(lane, seqs.start)..self.message(lane, seqs.end)
    }

    pub(crate) fn tenant(&self, tenant: u32) -> Key {
        self.start(Table::Tenant).with(tenant.to_be_bytes())
    }

    pub(crate) fn tenant_message(&self, tenant: u32, (order, seq): (u64, u64)) -> Key {
        self.start(Table::TenantMessage)
            .with(tenant.to_be_bytes())
            .with(order.to_be_bytes())
            .with(seq.to_be_bytes())
    }

    /// Returns the key range of a tenant's messages that sort after `key`.
    pub(crate) fn tenant_messages_after(&self, tenant: u32, key: (u64, u64)) -> Range<Key> {
        let last = (u64::MAX, u64::MAX);
        self.tenant_message(tenant, (key.0, key.1 + 1))..self.tenant_message(tenant, last)
    }

    pub(crate) fn delivery(&self, seq: u64) -> Key {
        self.start(Table::Delivery).with(seq.to_be_bytes())
    }

    /// Returns the key of a row in [`Table::Deduplication`] or [`Table::Attempt`].
    pub(crate) fn hashed(&self, table: Table, hash: [u8; 16]) -> Key {
        self.start(table).with(hash)
    }

    pub(crate) fn name(&self, name: &str) -> Key {
        self.start(Table::Name).with(name)
    }

    pub(crate) fn message_group(&self, group_id: &str) -> Key {
        self.start(Table::Group).with(group_id)
    }

    pub(crate) fn group_message(&self, group_id: &str, seq: u64) -> Key {
        // Terminate the group ID with a NUL byte. Group IDs cannot contain NUL, so the rows of
        // different groups are never interleaved.
        self.start(Table::GroupMessage)
            .with(group_id)
            .with([0])
            .with(seq.to_be_bytes())
    }

    /// Returns the key range of a group's messages, starting at `seq`.
    pub(crate) fn group_messages_from(&self, group_id: &str, seq: u64) -> Range<Key> {
        self.group_message(group_id, seq)..self.group_message(group_id, u64::MAX)
    }
}

/// Decodes the sequence number in the last eight bytes of `key`.
pub(crate) fn trailing_seq(key: &[u8]) -> Option<u64> {
    key.last_chunk::<8>()
        .map(|bytes| u64::from_be_bytes(*bytes))
}

fn prefix_range(start: Key) -> Range<Key> {
    let mut end = start.to_vec();
    for position in (0..end.len()).rev() {
        if end[position] < u8::MAX {
            end[position] += 1;
            end.truncate(position + 1);
            return start..end.into();
        }
    }
    unreachable!("every key prefix contains a table number, which is less than 255")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden() {
        let keys = ShardKeys::new(ShardId(2));
        let partition = PartitionId {
            queue: QueueId(0x0102),
            index: 3,
        };
        let generation = keys.generation(partition, 4);
        let hex = |key: Key| {
            key.iter()
                .map(|byte| format!("{byte:02x}"))
                .collect::<String>()
        };
        assert_eq!(
            hex(keys.partition(partition)),
            "000000030b00000000000001020003"
        );
        assert_eq!(
            hex(generation.message(ORDINARY_LANE, 5)),
            "000000030c0000000000000102000300000004\
             00000000000000000000000005"
        );
        let messages = messages_range(ShardId(2), partition);
        assert!(messages.contains(&Bytes::from(generation.message(ORDINARY_LANE, 5))));
        assert!(!messages.contains(&Bytes::from(generation.group_message("g1", 5))));
        assert_eq!(
            hex(generation.group_message("g1", 5)),
            "00000003140000000000000102000300000004673100\
             0000000000000005"
        );
        assert_eq!(
            hex(generation.tenant_message(6, (7, 5))),
            "000000031b000000000000010200030000000400000006\
             00000000000000070000000000000005"
        );
    }

    #[test]
    fn groups_do_not_mix() {
        let keys = ShardKeys::new(ShardId(0));
        let partition = PartitionId {
            queue: QueueId(1),
            index: 0,
        };
        let generation = keys.generation(partition, 0);
        let range = generation.group_messages_from("a", 0);
        assert!(range.contains(&generation.group_message("a", 7)));
        assert!(!range.contains(&generation.group_message("a!", 7)));
        assert!(!range.contains(&generation.group_message("ab", 7)));
    }
}
