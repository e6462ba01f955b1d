//! Finds out which replicas can be read, and fills stubs from the other survivors.

use squorum_consensus::group_key_range;
use squorum_queue::StubRow;
use squorum_store::{Cursor, StateStore, Store, StoreError, View, WriteBatch};
use squorum_types::GroupId;

/// Amount of repaired rows that is committed at a time.
const BATCH_BYTES: usize = 8 << 20;

/// Reads all rows of a replica. Returns `true` if any of them is a stub.
pub(super) fn verify(store: &StateStore, group: GroupId) -> Result<bool, StoreError> {
    let (range, mut has_stub) = (group_key_range(group), false);
    let mut rows = store.scan(&range.start..&range.end)?;
    while let Some((key, row)) = rows.next()? {
        has_stub = has_stub || StubRow::decode(key, row).is_some();
    }
    Ok(has_stub)
}

/// Fills each stub of a group from the first of `sources` that has its body.
pub(super) fn fill_stubs<'a>(
    store: &StateStore,
    group: GroupId,
    sources: impl Iterator<Item = &'a StateStore> + Clone,
) -> Result<(), StoreError> {
    let (range, snapshot) = (group_key_range(group), store.snapshot());
    let (mut rows, mut batch) = (snapshot.scan(&range.start..&range.end)?, WriteBatch::new());
    while let Some((key, row)) = rows.next()? {
        // A source may be damaged in other ways, which only means that it cannot help.
        let fill = |stub: StubRow| sources.clone().find_map(|it| stub.fill_from(it).ok()?);
        if let Some(row) = StubRow::decode(key, row).and_then(fill) {
            batch.put(key, row);
        }
        if batch.bytes() >= BATCH_BYTES {
            store.commit(std::mem::take(&mut batch))?;
        }
    }
    store.commit(batch)
}
