//! A snapshot that a leader sends to a group on this node.
//!
//! Everything is checked before openraft hears of the snapshot: one that cannot be installed would
//! stop the group. Everything that takes long is done by then as well: while openraft installs, the group
//! neither votes nor takes entries.

use std::sync::Arc;
use std::time::Duration;

use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse};
use openraft::storage::Snapshot;
use squorum_proto::raft as wire;
use squorum_proto::raft::install_snapshot_request::Part;
use tonic::{Status, Streaming};

use super::registry::{Registry, RunningGroup};
use super::{inbound_append, messages, service};
use crate::core_state::core_state;
use crate::raft_types::{LogId, RaftVote};
use crate::snapshot::{IncomingSnapshot, SnapshotData, SnapshotError};

/// Until the leader sends one more chunk.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(10);

type Requests = Streaming<wire::InstallSnapshotRequest>;

pub(super) async fn opening(requests: &mut Requests) -> Result<wire::SnapshotOpening, Status> {
    match inbound_append::opening(requests).await?.part {
        Some(Part::Opening(opening)) => Ok(opening),
        Some(Part::Chunk(_)) | None => Err(messages::malformed("a snapshot without an opening")),
    }
}

/// Receives and installs. Answers this node's vote, which is higher than the sender's if the sender
/// does not lead any more.
pub(super) async fn install(
    registry: &Registry,
    group: &Arc<RunningGroup>,
    leader: RaftVote,
    requests: Requests,
) -> Result<RaftVote, Status> {
    let own = core_state(&group.raft, |state| *state.vote_ref()).await;
    let own = own.map_err(service::stopped)?;
    if own > leader {
        return Ok(own);
    }
    let (snapshot, bytes) = receive(registry, group, requests).await?;
    let meta = snapshot.meta();
    if is_in_log(group, leader, meta.last_log_id).await? {
        return Ok(leader);
    }
    tracing::info!(group = group.id.0, last = ?meta.last_log_id, "installing a snapshot");
    let snapshot = Snapshot { meta, snapshot };
    let response = group.raft.install_full_snapshot(leader, snapshot).await;
    let answered = response.map_err(service::stopped)?.vote;
    // Else a higher vote came between.
    if answered == leader {
        registry.snapshots.installed.increment();
        registry.snapshots.installed_bytes.add(bytes);
    }
    Ok(answered)
}

/// Whether the log has what the snapshot ends with, and so all that it covers: entries and snapshots
/// have connections of their own, so entries that follow the snapshot may have come before it. Such a
/// snapshot brings nothing, and openraft would then believe that the log ends where the snapshot does.
///
/// This asks openraft by an append without entries in the leader's name, which renews this node's
/// promise to the leader as the snapshot would.
async fn is_in_log(
    group: &RunningGroup,
    leader: RaftVote,
    last: Option<LogId>,
) -> Result<bool, Status> {
    let nothing_after = AppendEntriesRequest {
        vote: leader,
        prev_log_id: last,
        entries: Vec::new(),
        // A snapshot has only what is committed.
        leader_commit: last,
    };
    let response = group.raft.append_entries(nothing_after).await;
    let response = response.map_err(service::stopped)?;
    Ok(matches!(response, AppendEntriesResponse::Success))
}

/// A whole snapshot, ready to be installed, and how many bytes it came in.
async fn receive(
    registry: &Registry,
    group: &Arc<RunningGroup>,
    mut requests: Requests,
) -> Result<(SnapshotData, u64), Status> {
    let mut bytes = 0;
    let number = group.begin_snapshot();
    let mut incoming = IncomingSnapshot::begin(Arc::clone(&group.store), group.apply_on);
    while !incoming.is_complete() {
        let request = tokio::time::timeout(CHUNK_TIMEOUT, requests.message())
            .await
            .map_err(|_| Status::deadline_exceeded("the snapshot does not go on"))??;
        let Some(Part::Chunk(chunk)) = request.and_then(|request| request.part) else {
            return Err(rejected(&SnapshotError::Truncated));
        };
        if !group.is_newest_snapshot(number) {
            return Err(Status::aborted("a newer snapshot is coming"));
        }
        registry.check_replicates(group.id)?;
        bytes += chunk.len() as u64;
        incoming.push(chunk).await;
    }
    let snapshot = incoming.finish().await.map_err(|error| rejected(&error))?;
    Ok((snapshot, bytes))
}

fn rejected(error: &SnapshotError) -> Status {
    tracing::warn!(%error, "a snapshot was refused");
    Status::data_loss(error.to_string())
}
