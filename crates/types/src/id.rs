//! Identifier types. IDs are never reused, and each kind has its own type so that they cannot be
//! confused.

use std::fmt;

use sha2::{Digest, Sha256};

/// The ID of a node. A node is a `squorum serve` process together with its data directory. The ID
/// is generated once, stored in that directory and never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(pub u64);

/// The ID of a Raft group. Group 0 is the metadata group, and shard `n` is group `n + 1`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct GroupId(pub u32);

impl GroupId {
    pub const META: GroupId = GroupId(0);

    pub const fn for_shard(shard: ShardId) -> GroupId {
        GroupId(shard.0 as u32 + 1)
    }

    /// Returns the shard that this group replicates, or `None` for the metadata group.
    pub const fn shard(self) -> Option<ShardId> {
        match self.0 {
            0 => None,
            group => Some(ShardId((group - 1) as u16)),
        }
    }
}

/// The ID of a shard, which is a Raft group that stores messages. Shards are numbered from 0, and
/// are never split or removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ShardId(pub u16);

/// The ID that the metadata group assigns to a queue when it is created. A queue that is deleted
/// and recreated with the same name gets a new ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct QueueId(pub u64);

/// The ID of one partition of a queue. Each partition is stored in exactly one shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PartitionId {
    pub queue: QueueId,
    pub index: u16,
}

/// A partition together with the shard that stores it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Partition {
    pub id: PartitionId,
    pub shard: ShardId,
}

impl PartitionId {
    /// Returns the shard that stores this partition if its queue has no list of shards.
    /// `shard_count` is the number of shards that the cluster was bootstrapped with.
    ///
    /// The partitions of a queue map to different shards if there are enough shards. The mapping is
    /// part of the on-disk format and must never change.
    pub fn shard(self, shard_count: u16) -> ShardId {
        assert!(shard_count > 0, "a cluster must have at least one shard");
        // A multiplicative hash spreads consecutive queue IDs across the shards. The partitions of
        // a queue then occupy consecutive shards, wrapping around at the end.
        let spread = self.queue.0.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32;
        ShardId(((spread + u64::from(self.index)) % u64::from(shard_count)) as u16)
    }

    /// Returns the partition of a FIFO queue that stores the given message group. The mapping is
    /// part of the on-disk format and must never change.
    pub fn for_message_group(queue: QueueId, partition_count: u16, group_id: &str) -> PartitionId {
        let index = match partition_count {
            0 | 1 => 0,
            count => {
                let digest = Sha256::digest(group_id.as_bytes());
                let hash = u32::from_be_bytes([digest[0], digest[1], digest[2], digest[3]]);
                (hash % u32::from(count)) as u16
            }
        };
        PartitionId { queue, index }
    }
}

/// The ID of a message, which is a version 4 UUID.
///
/// A message keeps its ID when it is moved to a dead-letter queue. However, at feature level 5 and
/// above, it gets a new ID when it is moved by a move task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MessageId(pub [u8; 16]);

impl MessageId {
    /// Creates a version 4 UUID from 16 random bytes.
    pub fn from_random(mut bytes: [u8; 16]) -> MessageId {
        bytes[6] = (bytes[6] & 0x0f) | 0x40;
        bytes[8] = (bytes[8] & 0x3f) | 0x80;
        MessageId(bytes)
    }

    /// Generates a new ID for a message that has been moved to position `seq` of `partition`.
    ///
    /// The ID is a hash of the message's position and arrival time. Positions are never reused, so
    /// the ID is unique within a cluster. The arrival time is included so that different clusters
    /// generate different IDs. Each replica computes the ID independently, so this function must
    /// never change.
    pub fn for_moved_message(partition: PartitionId, seq: u64, arrived_at_ms: u64) -> MessageId {
        use sha2::{Digest, Sha256};
        let digest = Sha256::new()
            .chain_update(partition.queue.0.to_be_bytes())
            .chain_update(partition.index.to_be_bytes())
            .chain_update(seq.to_be_bytes())
            .chain_update(arrived_at_ms.to_be_bytes())
            .finalize();
        MessageId::from_random(std::array::from_fn(|at| digest[at]))
    }

    /// Returns the ID of the copy of this published message that a subscription receives. The
    /// derivation is part of the on-disk format and must never change.
    pub fn for_subscription(self, subscription: [u8; 16]) -> MessageId {
        MessageId::from_random(std::array::from_fn(|at| subscription[at] ^ self.0[at]))
    }
}

impl fmt::Display for MessageId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, byte) in self.0.iter().enumerate() {
            if matches!(position, 4 | 6 | 8 | 10) {
                f.write_str("-")?;
            }
            write!(f, "{byte:02x}")?;
        }
        Ok(())
    }
}

/// Formats the ID as 16 hexadecimal digits, which is the form used in all user-facing output.
impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl fmt::Display for GroupId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.shard() {
            None => f.write_str("meta"),
            Some(shard) => write!(f, "shard-{}", shard.0),
        }
    }
}

impl fmt::Display for QueueId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl fmt::Display for PartitionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.queue, self.index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partitions_of_a_queue_map_to_different_shards() {
        for queue in 0..1000 {
            let shards: std::collections::BTreeSet<_> = (0..8)
                .map(|index| {
                    PartitionId {
                        queue: QueueId(queue),
                        index,
                    }
                    .shard(8)
                })
                .collect();
            assert_eq!(shards.len(), 8);
        }
    }

    #[test]
    fn a_message_id_is_a_version_4_uuid() {
        let id = MessageId::from_random([0xff; 16]);
        assert_eq!(id.to_string(), "ffffffff-ffff-4fff-bfff-ffffffffffff");
    }
}
