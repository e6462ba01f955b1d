//! Handles AppendEntries streams from a leader to a group on this node.

use std::sync::Arc;
use std::time::Duration;

use futures::future;
use futures::stream::{Stream, StreamExt};
use parking_lot::Mutex;
use squorum_proto::raft as wire;
use squorum_types::NodeId;
use tonic::{Status, Streaming};

use super::registry::{Registry, RunningGroup};
use super::{messages, service};

/// Maximum time to wait for the first message of a stream, which identifies the group.
const OPENING_TIMEOUT: Duration = Duration::from_secs(1);

/// Receives the first message of a stream.
pub(super) async fn opening<T>(requests: &mut Streaming<T>) -> Result<T, Status> {
    let first = tokio::time::timeout(OPENING_TIMEOUT, requests.message())
        .await
        .map_err(|_| {
            Status::deadline_exceeded("timed out waiting for the first message of the stream")
        })??;
    first.ok_or_else(|| messages::malformed("the stream is empty"))
}

/// Passes the requests to the group and yields the responses in the same order. The stream ends
/// when a request is rejected, when the leader closes its side, or when replication is paused.
pub(super) fn serve(
    registry: Arc<Registry>,
    group: &RunningGroup,
    leader: NodeId,
    requests: Streaming<wire::AppendRequest>,
) -> impl Stream<Item = Result<wire::AppendResponse, Status>> + Send + 'static {
    let id = group.id;
    // A malformed message ends the request stream. The error is sent to the leader after the
    // responses to all earlier requests.
    let malformed = Arc::new(Mutex::new(None));
    let malformed_slot = Arc::clone(&malformed);
    let inputs = requests
        .take_while(move |_| {
            let is_open = registry.check_not_paused(id).is_ok();
            future::ready(is_open && registry.check_leader(id, leader).is_ok())
        })
        .map(move |request| match request.map(messages::to_append) {
            Ok(Ok(request)) => Some(request),
            Ok(Err(status)) => {
                tracing::warn!(group = id.0, %status, "received a malformed append request from the leader");
                *malformed_slot.lock() = Some(status);
                None
            }
            // The leader has disconnected.
            Err(_) => None,
        })
        .take_while(|request| future::ready(request.is_some()))
        .filter_map(future::ready);
    let responses = group.raft.stream_append(inputs).map(|result| {
        let result = result.map_err(service::stopped)?;
        Ok(wire::AppendResponse {
            result: Some(messages::append_result(&result)),
        })
    });
    let final_error = futures::stream::once(async move { malformed.lock().take() })
        .filter_map(|status| future::ready(status.map(Err)));
    responses.chain(final_error)
}
