//! Loads a backup into the cluster.
//!
//! The rows go through the Raft logs, so the number of nodes does not matter and a failover needs no
//! special handling. Every step is idempotent, and each group stores its own progress, so a caller
//! resumes an interrupted restore by starting again from the first step:
//!
//! 1. [`begin_restore`](Backups::begin_restore) closes the cluster to clients.
//! 2. For each group, [`prepare_group`](Backups::prepare_group) removes the old rows, and
//!    [`load_chunk`](Backups::load_chunk) adds the chunks in order.
//! 3. [`finish_shard`](Backups::finish_shard) restarts each shard's clock.
//! 4. [`finish_restore`](Backups::finish_restore) replaces the metadata and opens the cluster.

use bytes::Bytes;
use futures::future::try_join_all;
use squorum_backup::chunk;
use squorum_identities::Identities;
use squorum_meta::command::Restore as MetaStep;
use squorum_meta::{ClusterId, Command, Outcome, RestoreState, read};
use squorum_node::error::unexpected_outcome;
use squorum_proto::identity::{AccessKeyOwner, AccessState};
use squorum_proto::queue::restore::Step;
use squorum_proto::queue::{
    CloseShard, Done, FinishShard, LoadRows, RestoreProgress, RestoreStage,
};
use squorum_records::{RecordKey, RecordKind};
use squorum_store::typed;
use squorum_types::{GroupId, ShardId};

use super::admission::{RestorePlan, not_empty};
use super::{BackupError, Backups};

/// Maximum number of access keys that the result of a restore lists.
const LISTED_KEYS_MAX: usize = 1000;
/// Maximum number of steps in one request that remove the rows of a shard that the backup lacks.
const CLEAR_STEPS_MAX: usize = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GroupProgress {
    /// Whether the group's old rows have been removed. Chunks cannot be loaded before then.
    pub is_prepared: bool,
    /// Number of chunks that have been loaded.
    pub chunks: u64,
}

/// An access key that exists in the restored cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RestoredKey {
    pub id: String,
    pub account: String,
    /// The name of the user, or `None` for the account's root user.
    pub user: Option<String>,
}

impl Backups {
    /// Returns the state of the cluster's latest restore.
    pub async fn restore_state(&self) -> Result<RestoreState, BackupError> {
        let node = &self.node;
        node.meta.confirm().await?;
        Ok(RestoreState::read(&node.store)?)
    }

    pub fn cluster_id(&self) -> ClusterId {
        self.node.cluster_id
    }

    /// Reads the local replica, so the result is current only after [`Self::restore_state`].
    pub fn is_authentication_enabled(&self) -> Result<bool, BackupError> {
        let access = self.node.records.access_now();
        let access = access.map_err(|error| BackupError::Unavailable(error.to_string()))?;
        Ok(access.state == AccessState::Closed)
    }

    /// Starts or resumes a restore and returns its number. This abandons any unfinished restore of a
    /// different backup.
    pub async fn begin_restore(&self, plan: RestorePlan) -> Result<u32, BackupError> {
        let before = self.restore_state().await?;
        self.check_compatible(&plan)?;
        if !before.is_in_progress() {
            self.check_empty().await?;
            self.check_space(&plan)?;
        }
        self.check_keys(&plan).await?;
        let node = &self.node;
        self.grow_for(&plan).await?;
        // Do not close the cluster to clients until the new shards are running.
        try_join_all(
            node.gateway()
                .all_shards()
                .map(|shard| self.raise_new_shard(shard)),
        )
        .await?;
        let (backup, last_finished) = (plan.backup.clone(), before.last_finished);
        let state = self
            .step_meta(MetaStep::Begin {
                backup,
                last_finished,
            })
            .await?;
        if !state.is_in_progress() || state.backup != plan.backup {
            return Err(superseded());
        }
        let number = state.number;
        let closed = self
            .step_shards(number, Step::Close(CloseShard { last_finished }))
            .await?;
        let is_closed =
            |it: &RestoreProgress| it.number == number && it.stage() != RestoreStage::Cancelled;
        if closed.iter().all(is_closed) {
            let surplus = (plan.total_shard_count()..closed.len() as u16).map(ShardId);
            try_join_all(surplus.map(|shard| self.restore_empty(number, shard))).await?;
            tracing::info!(backup = plan.backup, "restoring the cluster from a backup");
            return Ok(number);
        }
        // A message arrived before its shard was closed. No rows have been changed yet.
        self.step_shards(number, Step::Cancel(Done {})).await?;
        self.step_meta(MetaStep::Cancel { number }).await?;
        Err(not_empty())
    }

    /// Completes a closed shard that the backup does not have.
    async fn restore_empty(&self, number: u32, shard: ShardId) -> Result<(), BackupError> {
        let (group, clock) = (GroupId::for_shard(shard), self.node.meta.wall());
        for _ in 0..CLEAR_STEPS_MAX {
            if self.prepare_group(number, group).await?.is_prepared {
                return self.finish_shard(number, group, 0, clock.0).await;
            }
        }
        Err(BackupError::Unavailable(format!(
            "{group} is still removing its old rows"
        )))
    }

    /// Removes some of a group's old rows. This must be repeated until the group is prepared.
    pub async fn prepare_group(
        &self,
        number: u32,
        group: GroupId,
    ) -> Result<GroupProgress, BackupError> {
        match self.shard(group)? {
            Some(shard) => shard_progress(
                number,
                self.step_shard(shard, number, Step::Clear(Done {})).await?,
            ),
            None => meta_progress(number, &self.restore_state().await?),
        }
    }

    /// Loads the group's chunk with the given index. Any chunk but the next one is ignored.
    pub async fn load_chunk(
        &self,
        number: u32,
        group: GroupId,
        chunk: u64,
        contents: Bytes,
    ) -> Result<GroupProgress, BackupError> {
        // The metadata is small, so any shard's disks are a sufficient check for it.
        let stored_in = self.shard(group)?.unwrap_or(ShardId(0));
        self.admit_chunk(stored_in, &contents).await?;
        let rows = chunk::decode(contents).map_err(|it| BackupError::Rejected(it.to_string()))?;
        match self.shard(group)? {
            Some(shard) => {
                let load = Step::Load(LoadRows { chunk, rows });
                shard_progress(number, self.step_shard(shard, number, load).await?)
            }
            None => {
                let stage = MetaStep::Stage {
                    number,
                    chunk,
                    rows,
                };
                meta_progress(number, &self.step_meta(stage).await?)
            }
        }
    }

    /// Completes a shard that has loaded `chunks` chunks. Its messages age again from now on.
    pub async fn finish_shard(
        &self,
        number: u32,
        group: GroupId,
        chunks: u64,
        clock_ms: u64,
    ) -> Result<(), BackupError> {
        let shard = self.shard(group)?.ok_or_else(|| incomplete(group))?;
        let finish = Step::Finish(FinishShard { chunks, clock_ms });
        check_restored(number, group, self.step_shard(shard, number, finish).await?)
    }

    /// Replaces the metadata, of which `chunks` chunks must have been loaded, and returns the access
    /// keys that exist afterwards.
    pub async fn finish_restore(
        &self,
        number: u32,
        chunks: u64,
    ) -> Result<Vec<RestoredKey>, BackupError> {
        // A chunk with this index is never the next one, so the step only reads the progress.
        let probe = Step::Load(LoadRows {
            chunk: u64::MAX,
            rows: Vec::new(),
        });
        let node = &self.node;
        let probes = node.gateway().all_shards().map(async |shard| {
            // A shard that was added after the restore began adopts its number afterwards.
            let may_be_new = !node.gateway().is_shard_open(shard);
            self.raise_new_shard(shard).await?;
            match self.step_shard(shard, number, probe.clone()).await? {
                progress if may_be_new && progress.number < number => Ok(()),
                progress => check_restored(number, GroupId::for_shard(shard), progress),
            }
        });
        try_join_all(probes).await?;
        let kept = [RecordKey::peer_encryption(), RecordKey::last_backup()];
        let kept_records = kept.iter().map(|key| key.as_bytes().clone()).collect();
        let state = self
            .step_meta(MetaStep::Finish {
                number,
                chunks,
                kept_records,
            })
            .await?;
        if state.last_finished != number || state.backup.is_empty() {
            meta_progress(number, &state)?;
            return Err(incomplete(GroupId::META));
        }
        tracing::info!(
            backup = state.backup,
            "the cluster has been restored from a backup"
        );
        self.access_keys()
    }

    fn access_keys(&self) -> Result<Vec<RestoredKey>, BackupError> {
        let all = RecordKey::all_of(RecordKind::AccessKeyOwner);
        let store = &self.node.store;
        let mut keys = Vec::new();
        for row in read::records(store, all.as_bytes()..&all.end(), LISTED_KEYS_MAX)? {
            let AccessKeyOwner { account, user } = typed::decode(row.value)?;
            let id = String::from_utf8_lossy(&row.key[all.as_bytes().len()..]).into_owned();
            let user = Some(user).filter(|user| !user.is_empty());
            keys.push(RestoredKey { id, account, user });
        }
        Ok(keys)
    }

    /// Returns the shard that a group replicates, or `None` for the metadata group.
    fn shard(&self, group: GroupId) -> Result<Option<ShardId>, BackupError> {
        let mut shards = self.node.gateway().all_shards();
        match shards.find(|shard| GroupId::for_shard(*shard) == group) {
            None if group != GroupId::META => Err(BackupError::Rejected(format!(
                "the cluster has no group {}",
                group.0
            ))),
            shard => Ok(shard),
        }
    }

    async fn step_meta(&self, step: MetaStep) -> Result<RestoreState, BackupError> {
        match self.node.meta.propose(&Command::Restore(step)).await? {
            Outcome::Restore(state) => Ok(state),
            Outcome::Rejected(rejection) => Err(BackupError::Rejected(rejection.to_string())),
            other => Err(unexpected_outcome(&other).into()),
        }
    }

    async fn step_shards(
        &self,
        number: u32,
        step: Step,
    ) -> Result<Vec<RestoreProgress>, BackupError> {
        let node = &self.node;
        let steps = node.gateway().all_shards().map(async |shard| {
            self.raise_new_shard(shard).await?;
            self.step_shard(shard, number, step.clone()).await
        });
        try_join_all(steps).await
    }
}

fn shard_progress(number: u32, progress: RestoreProgress) -> Result<GroupProgress, BackupError> {
    if progress.number != number || progress.stage() == RestoreStage::Cancelled {
        return Err(superseded());
    }
    Ok(GroupProgress {
        is_prepared: matches!(
            progress.stage(),
            RestoreStage::Loading | RestoreStage::Restored
        ),
        chunks: progress.chunks,
    })
}

fn meta_progress(number: u32, state: &RestoreState) -> Result<GroupProgress, BackupError> {
    if state.number != number || state.backup.is_empty() {
        return Err(superseded());
    }
    Ok(GroupProgress {
        is_prepared: true,
        chunks: state.chunks,
    })
}

fn check_restored(
    number: u32,
    group: GroupId,
    progress: RestoreProgress,
) -> Result<(), BackupError> {
    shard_progress(number, progress)?;
    match progress.stage() {
        RestoreStage::Restored => Ok(()),
        _ => Err(incomplete(group)),
    }
}

fn superseded() -> BackupError {
    BackupError::Rejected("another restore has replaced this one".to_owned())
}

fn incomplete(group: GroupId) -> BackupError {
    BackupError::Rejected(format!("{group} has not been loaded completely"))
}
