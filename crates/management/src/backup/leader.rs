//! A leader's part in the two rounds of a backup's [pause](super::moment).

use std::sync::Arc;
use std::time::Duration;

use futures::future::{join_all, try_join_all};
use squorum_backup::Position;
use squorum_consensus::{RaftGroup, applied_in};
use squorum_node::proposals::Pause;
use squorum_node::shards::Replica;
use squorum_proto::gateway::{
    PauseGroupsRequest, PauseGroupsResponse, ResumeGroupsRequest, ResumeGroupsResponse,
};
use squorum_store::Store;
use squorum_types::GroupId;
use tokio::time::Instant;

use super::snapshots::{DISK_TIGHT, or_failure};
use super::{Backups, PAUSE_MAX};

/// Maximum time to confirm leadership with a quorum. The groups have already resumed by then.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(3);

/// A group that has been captured in a snapshot and has not resumed yet.
pub(super) struct PausedGroup {
    pub(super) id: GroupId,
    position: Position,
    pause: Pause,
}

impl Backups {
    /// Stops proposing to the given groups, waits until their logs are applied, and takes a snapshot.
    pub(crate) async fn pause_groups(&self, request: PauseGroupsRequest) -> PauseGroupsResponse {
        let (positions, failure) = or_failure(self.pause(request).await);
        PauseGroupsResponse { positions, failure }
    }

    async fn pause(&self, request: PauseGroupsRequest) -> Result<Vec<Position>, String> {
        if self.node.disks.is_tight() {
            return Err(DISK_TIGHT.to_owned());
        }
        let until = Instant::now() + Duration::from_millis(request.pause_ms_max).min(PAUSE_MAX);
        let mut pauses = Vec::new();
        for id in request.groups.into_iter().map(GroupId) {
            let (replica, meta) = (self.replica_of_group(id)?, &self.node.meta);
            let (leads, gate) = match &replica {
                Some(shard) => (shard.group.can_serve_locally(), &shard.proposer.gate),
                None => (meta.group.can_serve_locally(), &meta.gate),
            };
            if !leads {
                return Err(format!("it is not the leader of {id}"));
            }
            pauses.push((id, gate.pause(until).ok_or("another backup is starting")?));
        }
        let drained = join_all(pauses.iter().map(|(_, pause)| pause.drained())).await;
        if drained.contains(&false) {
            return Err("its pending writes did not complete within the maximum pause".to_owned());
        }

        let store = self.node.store.clone();
        let snapshot = self.snapshots.apply_on.run(move || store.snapshot()).await;
        let mut paused = Vec::new();
        for (id, pause) in pauses {
            let applied = applied_in(&snapshot, id).map_err(|error| error.to_string())?;
            let applied = applied.ok_or_else(|| format!("{id} has no entries"))?;
            let position = Position {
                term: applied.term,
                index: applied.index,
                clock_ms: self
                    .replica_of_group(id)?
                    .map_or(0, |it| it.log_clock.now().0),
            };
            paused.push(PausedGroup {
                id,
                position,
                pause,
            });
        }
        let positions = paused.iter().map(|group| group.position).collect();
        let disks = Arc::downgrade(&self.node.disks);
        let is_disk_tight = move || disks.upgrade().is_some_and(|disks| disks.is_tight());
        let empty = request.empty_groups.into_iter().map(GroupId).collect();
        self.snapshots
            .hold(request.snapshot, snapshot, paused, empty, is_disk_tight);
        Ok(positions)
    }

    /// Lets the groups continue, and confirms that none of them had moved on from the snapshot.
    pub(crate) async fn resume_groups(&self, request: ResumeGroupsRequest) -> ResumeGroupsResponse {
        let resume = async {
            let paused = self.snapshots.take_paused(&request.snapshot)?;
            let confirmations =
                paused
                    .into_iter()
                    .map(async |group| match self.replica_of_group(group.id)? {
                        Some(shard) => resume(&shard.group, group).await,
                        None => resume(&self.node.meta.group, group).await,
                    });
            try_join_all(confirmations).await
        };
        let (_, failure) = or_failure(resume.await);
        ResumeGroupsResponse { failure }
    }

    /// Returns the local replica of a shard's group, or `None` for the metadata group.
    fn replica_of_group(&self, id: GroupId) -> Result<Option<Arc<Replica>>, String> {
        let replica = id.shard().map(|shard| {
            let replica = self.node.shards.replica(shard);
            replica.ok_or_else(|| format!("it has no replica of {id}"))
        });
        replica.transpose()
    }
}

/// Checks that the group's log still ends at the snapshot, and that no other leader has replaced
/// this one. The second check does not need the pause, because it also holds for every earlier time.
async fn resume(group: &RaftGroup, paused: PausedGroup) -> Result<(), String> {
    let PausedGroup {
        id,
        position,
        pause,
    } = paused;
    if group.last_log_index() != Some(position.index) {
        return Err(format!("{id} changed before all leaders had paused"));
    }
    drop(pause);
    let confirmed = group
        .confirm_leadership(Instant::now() + CONFIRM_TIMEOUT)
        .await;
    match confirmed.is_ok() && group.leadership().term == position.term {
        true => Ok(()),
        false => Err(format!("it lost the leadership of {id}")),
    }
}
