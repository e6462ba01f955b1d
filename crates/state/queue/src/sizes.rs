//! Tracks the storage size of messages.
//!
//! The total is not persisted. It is computed once by scanning the rows, and then updated from each
//! batch of writes.

use std::ops::ControlFlow;

use prost::Message;
use squorum_proto::queue::PartitionRow;
use squorum_store::{Change, Cursor, Overlay, StoreError, View};
use squorum_types::{PartitionId, ShardId};

use crate::keys::{GenerationKeys, ShardKeys, Table};
use crate::rows::corrupt;

/// Identifies one generation of a partition. Each purge starts a new generation, after which the
/// rows of the old one are garbage collected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Generation {
    pub partition: PartitionId,
    pub number: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SizeChange {
    /// The given generation is now the partition's current generation.
    Current(Generation),
    Dropped(PartitionId),
    /// The total size of a generation's messages changed by the given number of bytes.
    Bytes(Generation, i64),
}

/// Returns the changes that a transaction makes to the storage size of each partition. The result
/// first lists the partitions that started a new generation or were dropped, and then the changes
/// in size.
pub fn size_changes<V: View>(
    txn: &Overlay<'_, V>,
    shard: ShardId,
) -> Result<Vec<SizeChange>, StoreError> {
    let keys = ShardKeys::new(shard);
    let (partitions, messages) = (keys.table(Table::Partition), keys.table(Table::Message));
    let (mut changes, mut sizes) = (Vec::new(), Vec::new());
    for write in txn.writes() {
        if write.key.starts_with(&partitions.start) {
            changes.push(match write.change.value() {
                Some(row) => SizeChange::Current(current(keys, &write.key, row)?.0),
                None => SizeChange::Dropped(partition_of(keys, &write.key)?),
            });
        } else if write.key.starts_with(&messages.start) {
            let before = match write.change {
                Change::Insert(_) => 0,
                _ => txn.base().get(&write.key)?.map_or(0, |row| row.len()),
            };
            let growth = write.change.bytes() as i64 - before as i64;
            sizes.push(SizeChange::Bytes(generation_of(keys, &write.key)?, growth));
        }
    }
    changes.append(&mut sizes);
    Ok(changes)
}

/// Returns the current generation of each partition, and whether that generation contains messages.
pub fn read_generations<V: View>(
    view: &V,
    shard: ShardId,
) -> Result<Vec<(Generation, bool)>, StoreError> {
    let keys = ShardKeys::new(shard);
    let range = keys.table(Table::Partition);
    let mut cursor = view.scan(&range.start..&range.end)?;
    let mut generations = Vec::new();
    while let Some((key, row)) = cursor.next()? {
        generations.push(current(keys, key, row)?);
    }
    Ok(generations)
}

/// Calls `visit` with the size of each message in a generation, stopping early if `visit` returns
/// `Break`.
pub fn scan_sizes<V: View>(
    view: &V,
    shard: ShardId,
    generation: Generation,
    mut visit: impl FnMut(i64) -> ControlFlow<()>,
) -> Result<(), StoreError> {
    let keys = ShardKeys::new(shard).generation(generation.partition, generation.number);
    let range = keys.table(Table::Message);
    let mut cursor = view.scan(&range.start..&range.end)?;
    while let Some((_, row)) = cursor.next()?
        && visit(row.len() as i64).is_continue()
    {}
    Ok(())
}

fn current(keys: ShardKeys, key: &[u8], row: &[u8]) -> Result<(Generation, bool), StoreError> {
    let row = PartitionRow::decode(row).map_err(|_| corrupt("malformed partition row"))?;
    let generation = Generation {
        partition: partition_of(keys, key)?,
        number: row.generation,
    };
    Ok((generation, row.visible + row.in_flight + row.delayed > 0))
}

fn partition_of(keys: ShardKeys, key: &[u8]) -> Result<PartitionId, StoreError> {
    keys.partition_of(key)
        .ok_or_else(|| corrupt("malformed partition key"))
}

/// Extracts the partition and generation from the key of a message.
pub(crate) fn generation_of(keys: ShardKeys, key: &[u8]) -> Result<Generation, StoreError> {
    let prefix = key.get(..GenerationKeys::PREFIX_BYTES);
    let number = prefix.and_then(<[u8]>::last_chunk);
    Ok(Generation {
        partition: partition_of(keys, key)?,
        number: u32::from_be_bytes(*number.ok_or_else(|| corrupt("malformed message key"))?),
    })
}
