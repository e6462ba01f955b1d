//! Measures the bytes that messages occupy. No row stores this sum, so it is derived from the rows
//! once, and from every batch of writes after that.

use std::ops::ControlFlow;

use prost::Message;
use squorum_proto::queue::PartitionRow;
use squorum_store::{Change, Cursor, Overlay, StoreError, View};
use squorum_types::{PartitionId, ShardId};

use crate::keys::{GenerationKeys, ShardKeys, Table};
use crate::rows::corrupt;

/// A purge starts a new generation of a partition. The rows of earlier ones are garbage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Generation {
    pub partition: PartitionId,
    pub number: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SizeChange {
    /// This is the partition's current generation.
    Current(Generation),
    Dropped(PartitionId),
    /// The messages of a generation grew or shrank by this many bytes.
    Bytes(Generation, i64),
}

/// Returns how a transaction changes sizes. Changes of partitions precede those of their messages.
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

/// Returns the current generation of every partition, and whether it holds messages.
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

/// Passes the size of each message of a generation to `visit`, until that breaks.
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
    let row = PartitionRow::decode(row).map_err(|_| corrupt("partition row"))?;
    let generation = Generation {
        partition: partition_of(keys, key)?,
        number: row.generation,
    };
    Ok((generation, row.visible + row.in_flight + row.delayed > 0))
}

fn partition_of(keys: ShardKeys, key: &[u8]) -> Result<PartitionId, StoreError> {
    keys.partition_of(key)
        .ok_or_else(|| corrupt("partition key"))
}

/// The key of a message starts like that of its partition, and continues with the generation.
fn generation_of(keys: ShardKeys, key: &[u8]) -> Result<Generation, StoreError> {
    let prefix = key.get(..GenerationKeys::PREFIX_BYTES);
    let number = prefix.and_then(<[u8]>::last_chunk);
    Ok(Generation {
        partition: partition_of(keys, key)?,
        number: u32::from_be_bytes(*number.ok_or_else(|| corrupt("message key"))?),
    })
}
