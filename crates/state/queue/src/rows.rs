//! Helpers for reading and writing typed rows.

use squorum_proto::queue::PartitionRow;
pub(crate) use squorum_store::typed::{decode, get, insert, put};
use squorum_store::{StoreError, View};
use squorum_types::PartitionId;

use crate::keys::ShardKeys;

pub(crate) fn corrupt(what: &str) -> StoreError {
    StoreError::Corruption(what.to_owned())
}

/// Returns the current generation of a partition, or `None` if the partition does not exist.
pub(crate) fn read_generation<V: View>(
    view: &V,
    shard: ShardKeys,
    partition: PartitionId,
) -> Result<Option<u32>, StoreError> {
    let row: Option<PartitionRow> = get(view, &shard.partition(partition))?;
    Ok(row.map(|row| row.generation))
}
