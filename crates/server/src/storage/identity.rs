//! Keeps a copy of the node's ID and boot count in the state store.
//!
//! The files `node-id` and `starts` have no checksums. If one of them is damaged, the other members
//! would reject the node although its data is intact.

use squorum_node::{LocalRow, read_record};
use squorum_peer::Incarnation;
use squorum_proto::cluster::IdentityRecord;
use squorum_store::StoreError;
use squorum_store_rocksdb::RocksStore;
use squorum_types::NodeId;

use crate::data_directory::DataDirectory;

/// Rewrites the `node-id` file if it contradicts the store. Returns the boot count that the store has.
pub(super) fn restore(directory: &DataDirectory, store: &RocksStore) -> anyhow::Result<u64> {
    let copy: Option<IdentityRecord> = match LocalRow::Identity.read(store) {
        // The store has recorded the damage, which is handled once the node runs.
        Err(error) if error.is_damage() => None,
        copy => copy?,
    };
    // A node that is in no cluster yet may take a new ID.
    let Some((copy, _)) = copy.zip(read_record(store)?) else {
        return Ok(0);
    };
    let node = NodeId(copy.node);
    if directory.stored_node_id().ok().flatten() != Some(node) {
        tracing::warn!(%node, "the node-id file is damaged or missing; restoring it from the state store");
        directory.restore_node_id(node)?;
    }
    Ok(copy.boot_count)
}

/// Writes the copy, which becomes durable at the next flush.
pub(super) fn save(
    store: &RocksStore,
    node: NodeId,
    start: Option<Incarnation>,
) -> Result<(), StoreError> {
    let record = IdentityRecord {
        node: node.0,
        boot_count: start.map_or(0, |start| start.boot_count),
    };
    LocalRow::Identity.write(store, &record)
}
