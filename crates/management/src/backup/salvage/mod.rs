//! Combines the replicas of stopped nodes into one consistent state, from which a backup can be
//! written. This is the way back after a cluster has lost its majority.

mod choice;
mod damage;
mod groups;
mod replay;

use squorum_backup::repair::{self, Effects};
use squorum_backup::{FormatError, Outline, Position};
use squorum_cluster::{ClusterRecord, read_record};
use squorum_consensus::EntryLog;
use squorum_meta::backup::Repair as MetaRepair;
use squorum_meta::{ClusterMembership, Meta, read};
use squorum_queue::backup::Summary;
use squorum_queue::{Limits, Shard};
use squorum_store::{Overlay, StateStore, StoreError};
use squorum_types::{GroupId, ShardId, Timestamp};
use thiserror::Error;

use self::groups::salvage_groups;

/// The storage of a stopped node. Salvaging writes to `store`, so it must be a private copy.
#[derive(Debug)]
pub struct Survivor<L> {
    /// Identifies the survivor in error messages.
    pub name: String,
    pub log: L,
    pub store: StateStore,
}

#[derive(Debug, Default)]
pub struct SalvageOptions {
    /// Stores that nodes have set aside. They only serve to fill stubs.
    pub quarantined: Vec<StateStore>,
    /// Whether to leave out a shard of which no survivor has a readable replica.
    pub skips_damaged_shards: bool,
}

/// The most recent state of each group that any survivor had, after the repairs.
#[derive(Debug)]
pub struct Salvaged {
    /// The metadata group, followed by the shards.
    pub groups: Vec<SalvagedGroup>,
    /// The wall-clock time of the most recent entry in any group.
    pub last_write_at: Timestamp,
    pub membership: ClusterMembership,
    pub messages: u64,
    pub effects: Effects,
}

#[derive(Debug)]
pub struct SalvagedGroup {
    /// The index of the survivor that had the most recent log. If it is `None`, no survivor has a
    /// readable replica of the shard, and the shard is empty.
    pub survivor: Option<usize>,
    /// The indexes of the survivors that have every entry of the group that they acknowledged.
    pub current_survivors: Vec<usize>,
    /// The store that holds the group's rows.
    pub store: StateStore,
    pub position: Position,
}

#[derive(Debug, Error)]
pub enum SalvageError {
    #[error("{0} does not belong to a cluster")]
    NoCluster(String),
    #[error("{0} and {1} belong to different clusters")]
    DifferentClusters(String, String),
    #[error(
        "{0} and {1} have different histories of {2}, because nodes were started from older copies \
         of their data; the histories cannot be merged, so list only the directories of the one that \
         you want to keep"
    )]
    DifferentHistories(String, String, GroupId),
    #[error("none of the data directories has any data of {0}")]
    MissingGroup(GroupId),
    #[error("the cluster was being restored from a backup; restore that backup again instead")]
    Restoring,
    #[error("cannot read {group} from {name}: {reason}")]
    Replica {
        name: String,
        group: GroupId,
        reason: String,
    },
    #[error(
        "no directory has an intact replica of {group}; in {name}, {reason}; add the directory of \
         another node{}",
        if group.shard().is_some() { ", or add --skip-damaged-shards to leave the shard out" } else { ", or restore a backup" }
    )]
    Damaged {
        name: String,
        group: GroupId,
        reason: String,
    },
    #[error("cannot combine the replicas: {0}")]
    Repair(#[from] FormatError),
}

impl From<StoreError> for SalvageError {
    fn from(error: StoreError) -> SalvageError {
        SalvageError::Repair(error.into())
    }
}

/// Takes each group from the survivor with the most recent log, and repairs the result. `on_group` is
/// called with the index of each group and the number of groups, before that group is read.
pub fn salvage<L: EntryLog>(
    survivors: &[Survivor<L>],
    options: &SalvageOptions,
    on_group: impl Fn(u32, u32),
) -> Result<Salvaged, SalvageError> {
    let record = common_record(survivors)?;
    let mut groups = salvage_groups(survivors, &record, options, on_group)?;
    let store_of = |shard: ShardId| &groups[usize::from(shard.0) + 1].store;
    let meta_store = &groups[0].store;
    let mut meta = Meta::open(meta_store).map_err(StoreError::from)?;
    let mut txn = Overlay::new(meta_store);
    let count = MetaRepair::CountShards(groups.len() as u16 - 1);
    meta.repair(&mut txn, &count).map_err(StoreError::from)?;
    txn.commit()?;
    let outline = Outline::read(meta_store, |shard| Summary::read(store_of(shard), shard))?;
    if outline.restore.is_in_progress() {
        return Err(SalvageError::Restoring);
    }

    let missing = (0..)
        .map(ShardId)
        .zip(&groups[1..])
        .filter(|(_, it)| it.survivor.is_none());
    let plan = repair::plan(&outline, &missing.map(|(shard, _)| shard).collect());
    let mut txn = Overlay::new(meta_store);
    for repair in &plan.meta {
        meta.repair(&mut txn, repair).map_err(StoreError::from)?;
    }
    txn.commit()?;
    for (shard, repair) in &plan.shards {
        let mut txn = Overlay::new(store_of(*shard));
        Shard::open(&txn, *shard, Limits::default())?.repair(&mut txn, repair)?;
        txn.commit()?;
    }

    let walls = outline
        .shards
        .iter()
        .map(|it| it.clock_ms.saturating_add_signed(it.wall_ahead_ms));
    let last_write_ms = walls.fold(
        meta.clock().0.saturating_add_signed(meta.wall_ahead_ms()),
        u64::max,
    );
    let membership = read::membership(meta_store)?;
    for (group, shard) in groups[1..].iter_mut().zip(&outline.shards) {
        group.position.clock_ms = last_write_ms.saturating_add_signed(-shard.wall_ahead_ms);
    }
    Ok(Salvaged {
        groups,
        last_write_at: Timestamp(last_write_ms),
        membership,
        messages: outline
            .queue_counts()
            .iter()
            .map(|it| it.visible + it.in_flight + it.delayed)
            .sum(),
        effects: plan.effects,
    })
}

fn common_record<L>(survivors: &[Survivor<L>]) -> Result<ClusterRecord, SalvageError> {
    let mut first: Option<(&str, ClusterRecord)> = None;
    for Survivor { name, store, .. } in survivors {
        let record = match read_record(store) {
            // The other survivors identify the cluster.
            Err(error) if error.is_damage() && survivors.len() > 1 => continue,
            record => record?.ok_or_else(|| SalvageError::NoCluster(name.clone()))?,
        };
        let id = record.cluster_id;
        let (other, known) = first.get_or_insert((name, record));
        if known.cluster_id != id {
            return Err(SalvageError::DifferentClusters(
                (*other).to_owned(),
                name.clone(),
            ));
        }
    }
    first
        .map(|(_, record)| record)
        .ok_or(SalvageError::MissingGroup(GroupId::META))
}

impl<L> Survivor<L> {
    fn unreadable(&self, group: GroupId, reason: &dyn std::fmt::Display) -> SalvageError {
        SalvageError::Replica {
            name: self.name.clone(),
            group,
            reason: reason.to_string(),
        }
    }
}
