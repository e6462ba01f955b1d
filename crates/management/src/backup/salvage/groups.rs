//! Finds out which groups the cluster had, and takes each of them from one survivor.

use squorum_backup::Position;
use squorum_cluster::ClusterRecord;
use squorum_consensus::EntryLog;
use squorum_meta::{SHARDS_MAX, read};
use squorum_queue::shard_range;
use squorum_store::{Cursor, StateStore, Store, StoreError, View, WriteBatch};
use squorum_types::{GroupId, ShardId};

use super::choice::choose;
use super::replay::replay;
use super::{SalvageError, SalvagedGroup, Survivor};

/// Number of rows that are deleted at a time.
const DELETE_ROWS: usize = 10_000;

/// Returns the metadata group, followed by the shards.
pub(super) fn salvage_groups<L: EntryLog>(
    survivors: &[Survivor<L>],
    record: &ClusterRecord,
    on_group: impl Fn(u32, u32),
) -> Result<Vec<SalvagedGroup>, SalvageError> {
    let missing = SalvageError::MissingGroup;
    let meta = salvage_group(survivors, GroupId::META)?.ok_or(missing(GroupId::META))?;
    let listed =
        read::cluster(&meta.store)?.map_or(record.shard_count, |it| it.total_shard_count());
    // The surviving metadata may be too old to list a shard that a survivor already has.
    let unlisted = (listed..SHARDS_MAX).rev().find(|shard| {
        let group = GroupId::for_shard(ShardId(*shard));
        survivors
            .iter()
            .any(|it| it.log.state(group).last.is_some())
    });
    let count = unlisted.map_or(listed, |last| last + 1);
    let may_lose_shards = count > record.shard_count
        || read::membership(&meta.store)?
            .policy()
            .isolates_shard_failures;
    on_group(0, u32::from(count) + 1);
    let mut groups = vec![meta];
    for shard in (0..count).map(ShardId) {
        let group = GroupId::for_shard(shard);
        on_group(group.0, u32::from(count) + 1);
        groups.push(match salvage_group(survivors, group)? {
            Some(salvaged) => salvaged,
            None if may_lose_shards => empty_shard(&groups[0].store, shard)?,
            None => return Err(missing(group)),
        });
    }
    Ok(groups)
}

fn salvage_group<L: EntryLog>(
    survivors: &[Survivor<L>],
    group: GroupId,
) -> Result<Option<SalvagedGroup>, SalvageError> {
    let Some(choice) = choose(survivors, group)? else {
        return Ok(None);
    };
    let (survivor, last) = (&survivors[choice.index], choice.last);
    let replayed = replay(survivor, group, choice.applied, last);
    replayed.map_err(|error| survivor.unreadable(group, &error))?;
    Ok(Some(SalvagedGroup {
        survivor: Some(choice.index),
        current_survivors: choice.current,
        store: survivor.store.clone(),
        position: Position {
            term: last.term,
            index: last.index,
            clock_ms: 0,
        },
    }))
}

/// Creates an empty shard in `store`, which may have rows that an interrupted deletion left behind.
fn empty_shard(store: &StateStore, shard: ShardId) -> Result<SalvagedGroup, StoreError> {
    let (range, snapshot) = (shard_range(shard), store.snapshot());
    let (mut rows, mut batch) = (snapshot.scan(&range.start..&range.end)?, WriteBatch::new());
    while let Some((key, _)) = rows.next()? {
        batch.delete(key);
        if batch.len() == DELETE_ROWS {
            store.commit(std::mem::take(&mut batch))?;
        }
    }
    store.commit(batch)?;
    Ok(SalvagedGroup {
        survivor: None,
        current_survivors: Vec::new(),
        store: store.clone(),
        position: Position::default(),
    })
}
