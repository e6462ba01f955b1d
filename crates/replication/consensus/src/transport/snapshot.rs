//! Sends snapshots to peers.

use std::pin::pin;
use std::time::Duration;

use futures::future::{Either, select};
use openraft::StorageError;
use openraft::errors::{ErrorSource, NetworkError, RPCError, StreamingError};
use openraft::impls::BoxedErrorSource;
use squorum_peer::{CallError, Connection};
use squorum_proto::raft as wire;
use squorum_proto::raft::install_snapshot_request::Part;
use squorum_types::GroupId;
use squorum_types::measure::Counter;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

use super::client::{raft_client, rpc_error};
use super::messages;
use super::snapshot_pace::SnapshotPace;
use crate::entry_log::HoldGuard;
use crate::options::ApplyOn;
use crate::raft_types::{RaftVote, TypeConfig};
use crate::snapshot::{Chunks, SnapshotData, SnapshotError};

/// Maximum time to wait for the peer to accept the next chunk.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum time to wait for the peer to install the snapshot after it has received the last chunk.
const INSTALL_TIMEOUT: Duration = Duration::from_secs(300);

/// Applies rate limiting and accounting to each outgoing chunk.
pub(super) struct Meter<'a> {
    pub(super) pace: SnapshotPace<'a>,
    pub(super) sent_bytes: &'a Counter,
    pub(super) hold: &'a HoldGuard,
}

impl Meter<'_> {
    async fn pass(&mut self, bytes: u64) {
        self.pace.pass(bytes).await;
        self.sent_bytes.add(bytes);
        self.hold.sent(bytes);
    }
}

/// Sends a snapshot and waits until the peer has installed it. Returns the peer's vote.
pub(super) async fn send(
    connection: &Connection,
    group: GroupId,
    vote: &RaftVote,
    snapshot: SnapshotData,
    apply_on: ApplyOn,
    meter: Meter<'_>,
) -> Result<RaftVote, StreamingError<TypeConfig>> {
    let chunks = snapshot.into_chunks().map_err(|error| unreadable(&error))?;
    let generation = connection.generation();
    let (parts, outgoing) = mpsc::channel(1);
    let mut client = raft_client(connection);
    let response = pin!(client.install_snapshot(ReceiverStream::new(outgoing)));
    let opening = Part::Opening(wire::SnapshotOpening {
        group: group.0,
        vote: Some(messages::vote(vote)),
    });
    let feeding = pin!(feed(parts, opening, chunks, apply_on, meter));
    let response = match select(response, feeding).await {
        Either::Left((response, _)) => response,
        Either::Right((Err(FeedError::Unreadable(error)), _)) => return Err(unreadable(&error)),
        Either::Right((Err(FeedError::Stalled), _)) => {
            connection.failed(generation);
            return Err(network_error(
                "timed out sending a snapshot chunk to the peer",
            ));
        }
        Either::Right((Ok(()), response)) => tokio::time::timeout(INSTALL_TIMEOUT, response)
            .await
            .map_err(|_| network_error("timed out waiting for the peer to install the snapshot"))?,
    };
    let response = response.map_err(|status| {
        let error = CallError::from(status);
        if error.is_connection_failure() {
            connection.failed(generation);
        }
        rpc_error(&error)
    })?;
    let vote = messages::to_vote(response.into_inner().vote);
    vote.map_err(|status| network_error(status.message()))
}

enum FeedError {
    Unreadable(SnapshotError),
    Stalled,
}

/// Sends the opening message and all chunks into the request stream. Returns early if the RPC has
/// already finished, in which case its response contains the reason.
async fn feed(
    parts: mpsc::Sender<wire::InstallSnapshotRequest>,
    opening: Part,
    mut chunks: Chunks,
    apply_on: ApplyOn,
    mut meter: Meter<'_>,
) -> Result<(), FeedError> {
    let mut next = Some(opening);
    while let Some(part) = next {
        let request = wire::InstallSnapshotRequest { part: Some(part) };
        match tokio::time::timeout(CHUNK_TIMEOUT, parts.send(request)).await {
            Ok(Ok(())) => {}
            Ok(Err(_)) => break,
            Err(_) => return Err(FeedError::Stalled),
        }
        let chunk;
        (chunks, chunk) = apply_on
            .run(move || {
                let chunk = chunks.next_chunk();
                (chunks, chunk)
            })
            .await;
        let chunk = chunk.map_err(FeedError::Unreadable)?;
        let bytes = chunk.as_ref().map_or(0, |chunk| chunk.len() as u64);
        meter.pass(bytes).await;
        next = chunk.map(Part::Chunk);
    }
    Ok(())
}

fn unreadable(error: &SnapshotError) -> StreamingError<TypeConfig> {
    StorageError::read_snapshot(None, BoxedErrorSource::from_error(error)).into()
}

fn network_error(reason: &str) -> StreamingError<TypeConfig> {
    RPCError::from(NetworkError::from_string(reason)).into()
}
