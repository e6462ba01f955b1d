//! Named messages. The name table maps each name to the message that currently has it.
//!
//! Only `ReplaceNamed` changes the table. A name can outlive its message, for example if the message
//! was lost to damage, and can then still be replaced.

use squorum_proto::queue::NameRow;
use squorum_store::{Cursor, StoreError, View};
use squorum_types::{PartitionId, ShardId};

use crate::keys::{GenerationKeys, INDEXED_LANE, ORDINARY_LANE, ShardKeys, Table};
use crate::rows::{self, corrupt, read_generation};
use crate::stored_message::{StoredMessage, read_in};

/// Returns the row of a name, if it is in use.
pub fn read_name<V: View>(
    view: &V,
    shard: ShardId,
    partition: PartitionId,
    name: &str,
) -> Result<Option<NameRow>, StoreError> {
    match current_keys(view, shard, partition)? {
        Some(keys) => rows::get(view, &keys.name(name)),
        None => Ok(None),
    }
}

/// Returns the message that a name's row refers to.
pub fn read_named_message<V: View>(
    view: &V,
    shard: ShardId,
    partition: PartitionId,
    row: &NameRow,
) -> Result<Option<StoredMessage>, StoreError> {
    let Some(keys) = current_keys(view, shard, partition)? else {
        return Ok(None);
    };
    match read_in(view, keys, INDEXED_LANE, row.seq)? {
        None => read_in(view, keys, ORDINARY_LANE, row.seq),
        found => Ok(found),
    }
}

/// Returns up to `count_max` names that start with `prefix` and sort after `after`, with their rows.
pub fn list_names<V: View>(
    view: &V,
    shard: ShardId,
    partition: PartitionId,
    (prefix, after): (&str, &str),
    count_max: usize,
) -> Result<Vec<(String, NameRow)>, StoreError> {
    let mut found = Vec::new();
    let Some(keys) = current_keys(view, shard, partition)? else {
        return Ok(found);
    };
    // UTF-8 never contains the byte 0xff.
    let end = keys.name(prefix).with([u8::MAX]);
    let start = keys.name(prefix).max(keys.name(after).with([0]));
    if start >= end {
        return Ok(found);
    }
    let mut cursor = view.scan(&start..&end)?;
    while found.len() < count_max
        && let Some((key, _)) = cursor.next()?
    {
        let name = str::from_utf8(key.get(GenerationKeys::PREFIX_BYTES..).unwrap_or_default());
        let name = name.map_err(|_| corrupt(&format!("malformed key in {:?}", Table::Name)))?;
        let name = name.to_owned();
        found.push((
            name,
            rows::decode(cursor.value_bytes().unwrap_or_default())?,
        ));
    }
    Ok(found)
}

fn current_keys<V: View>(
    view: &V,
    shard: ShardId,
    partition: PartitionId,
) -> Result<Option<GenerationKeys>, StoreError> {
    let keys = ShardKeys::new(shard);
    Ok(read_generation(view, keys, partition)?.map(|it| keys.generation(partition, it)))
}
