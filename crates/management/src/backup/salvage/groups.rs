//! Finds out which groups the cluster had, and takes each of them from one survivor.

use squorum_backup::Position;
use squorum_cluster::ClusterRecord;
use squorum_consensus::EntryLog;
use squorum_meta::{SHARDS_MAX, read};
use squorum_store::Store;
use squorum_store::memory::MemoryStore;
use squorum_types::{GroupId, ShardId};

use super::choice::{choose, is_deleted};
use super::damage::{fill_stubs, verify};
use super::replay::replay;
use super::{SalvageError, SalvageOptions, SalvagedGroup, Survivor};

/// Returns the metadata group, followed by the shards.
pub(super) fn salvage_groups<L: EntryLog>(
    survivors: &[Survivor<L>],
    record: &ClusterRecord,
    options: &SalvageOptions,
    on_group: impl Fn(u32, u32),
) -> Result<Vec<SalvagedGroup>, SalvageError> {
    let missing = SalvageError::MissingGroup;
    let meta = salvage_group(survivors, options, GroupId::META)?.ok_or(missing(GroupId::META))?;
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
    let may_lose_shards =
        count > record.shard_count || !read::membership(&meta.store)?.is_fully_replicated();
    on_group(0, u32::from(count) + 1);
    let mut groups = vec![meta];
    for shard in (0..count).map(ShardId) {
        let group = GroupId::for_shard(shard);
        on_group(group.0, u32::from(count) + 1);
        groups.push(match salvage_group(survivors, options, group) {
            Ok(Some(salvaged)) => salvaged,
            Ok(None) if may_lose_shards => empty_shard(),
            Ok(None) => return Err(missing(group)),
            Err(SalvageError::Damaged { .. }) if options.skips_damaged_shards => empty_shard(),
            Err(error) => return Err(error),
        });
    }
    Ok(groups)
}

fn salvage_group<L: EntryLog>(
    survivors: &[Survivor<L>],
    options: &SalvageOptions,
    group: GroupId,
) -> Result<Option<SalvagedGroup>, SalvageError> {
    let (mut damaged, mut first_damage) = (Vec::new(), None);
    let replicas = survivors
        .iter()
        .enumerate()
        .filter(|it| !is_deleted(it.1, group));
    let mut has_stubs = vec![false; survivors.len()];
    for (index, survivor) in replicas {
        match verify(&survivor.store, group) {
            Ok(has_stub) => has_stubs[index] = has_stub,
            Err(error) if error.is_damage() => {
                damaged.push(index);
                first_damage.get_or_insert(SalvageError::Damaged {
                    name: survivor.name.clone(),
                    group,
                    reason: error.to_string(),
                });
            }
            Err(error) => return Err(survivor.unreadable(group, &error)),
        }
    }
    let Some(choice) = choose(survivors, &damaged, group)? else {
        return first_damage.map_or(Ok(None), Err);
    };
    let (store, last) = (&survivors[choice.index].store, choice.last);
    let newest = &survivors[choice.log_index];
    let replayed = replay(&newest.log, store, group, choice.applied, last);
    replayed.map_err(|error| newest.unreadable(group, &error))?;
    if has_stubs[choice.index] {
        let sources = survivors.iter().map(|it| &it.store);
        fill_stubs(store, group, sources.chain(&options.quarantined))?;
    }
    Ok(Some(SalvagedGroup {
        survivor: Some(choice.log_index),
        current_survivors: choice.current,
        store: store.clone(),
        position: Position {
            term: last.term,
            index: last.index,
            clock_ms: 0,
        },
    }))
}

fn empty_shard() -> SalvagedGroup {
    SalvagedGroup {
        survivor: None,
        current_survivors: Vec::new(),
        store: MemoryStore::new().handle(),
        position: Position::default(),
    }
}
