//! Receives and installs snapshots that a leader sends to a group on this node.
//!
//! The snapshot is fully validated before it is passed to openraft, because a failed installation
//! would stop the group. All slow work is also done beforehand, because the group can neither vote
//! nor append entries while openraft installs a snapshot.

use std::sync::Arc;
use std::time::Duration;

use openraft::raft::AppendEntriesRequest;
use openraft::storage::Snapshot;
use squorum_proto::raft as wire;
use squorum_proto::raft::install_snapshot_request::Part;
use tonic::{Status, Streaming};

use super::registry::{Registry, RunningGroup};
use super::{inbound_append, messages, service};
use crate::core_state::core_state;
use crate::raft_types::{LogId, RaftVote};
use crate::snapshot::{IncomingSnapshot, SnapshotData, SnapshotError};

/// Maximum time to wait for the next chunk from the leader.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(10);

type Requests = Streaming<wire::InstallSnapshotRequest>;

pub(super) async fn opening(requests: &mut Requests) -> Result<wire::SnapshotOpening, Status> {
    match inbound_append::opening(requests).await?.part {
        Some(Part::Opening(opening)) => Ok(opening),
        Some(Part::Chunk(_)) | None => Err(messages::malformed(
            "the snapshot stream has no opening message",
        )),
    }
}

/// Receives and installs a snapshot, and returns this node's current vote. If the sender is no
/// longer the leader, the returned vote is higher than the one it sent.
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
    if let Some(repair) = &group.repair {
        repair.begin().await;
    }
    let (snapshot, bytes) = receive(registry, group, requests).await?;
    let meta = snapshot.meta();
    if is_in_log(group, leader, meta.last_log_id).await? {
        return Ok(leader);
    }
    let last_index = meta.last_log_id.map(|id| id.index());
    tracing::info!(group = group.id.0, last_index, "installing a snapshot");
    let snapshot = Snapshot { meta, snapshot };
    let response = group.raft.install_full_snapshot(leader, snapshot).await;
    let vote = response.map_err(service::stopped)?.vote;
    // Only count the snapshot as installed if our vote matches the leader's. Otherwise, this node
    // saw a higher vote during the transfer and discarded the snapshot.
    if vote == leader {
        registry.snapshots.installed.increment();
        registry.snapshots.installed_bytes.add(bytes);
    }
    if let Some(repair) = &group.repair {
        repair.installed().await;
    }
    Ok(vote)
}

/// Returns `true` if the log already contains the snapshot's last entry, and therefore everything
/// that the snapshot covers.
///
/// This can happen because entries and snapshots are sent over separate connections, so entries may
/// arrive before a snapshot that was sent earlier. The snapshot is then redundant, but openraft
/// would install it unless it already knows that those entries are committed.
///
/// To perform the check, we send openraft an empty AppendEntries request with the leader's vote. As
/// a side effect, this renews the leader's lease, just as installing the snapshot would have.
async fn is_in_log(
    group: &RunningGroup,
    leader: RaftVote,
    last: Option<LogId>,
) -> Result<bool, Status> {
    let probe = AppendEntriesRequest {
        vote: leader,
        prev_log_id: last,
        entries: Vec::new(),
        // A snapshot only contains committed entries.
        leader_commit: last,
    };
    let response = group.raft.append_entries(probe).await;
    Ok(response.map_err(service::stopped)?.is_ok())
}

/// Receives all chunks of a snapshot. Returns the prepared snapshot and the number of bytes
/// received.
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
            .map_err(|_| {
                Status::deadline_exceeded("timed out waiting for the next snapshot chunk")
            })??;
        let Some(Part::Chunk(chunk)) = request.and_then(|request| request.part) else {
            return Err(rejected(&SnapshotError::Truncated));
        };
        if !group.is_newest_snapshot(number) {
            return Err(Status::aborted(
                "the snapshot was superseded by a newer one",
            ));
        }
        registry.check_not_paused(group.id)?;
        bytes += chunk.len() as u64;
        incoming.push(chunk).await;
    }
    let snapshot = incoming.finish().await.map_err(|error| rejected(&error))?;
    Ok((snapshot, bytes))
}

fn rejected(error: &SnapshotError) -> Status {
    tracing::warn!(%error, "rejected a snapshot from the leader");
    Status::data_loss(error.to_string())
}
