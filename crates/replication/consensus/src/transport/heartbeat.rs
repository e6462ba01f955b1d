//! Batches the heartbeats of all groups on a node into one message per peer.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use openraft::errors::{RPCError, Unreachable};
use openraft::raft::AppendResult;
use parking_lot::Mutex;
use squorum_peer::{Connection, Lane};
use squorum_proto::raft as wire;
use squorum_types::NodeId;
use tokio::sync::oneshot;
use tokio::time::Instant;
use tonic::Streaming;

use super::client::{raft_client, rpc_error};
use super::{RaftTransport, messages};
use crate::raft_types::TypeConfig;

/// How long to delay a heartbeat so that it can be batched with heartbeats from other groups. This
/// should be small relative to the heartbeat interval, because the delay effectively shortens every
/// lease.
const WINDOW: Duration = Duration::from_millis(3);

type HeartbeatResult = Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>;

/// The heartbeats waiting to be sent to each peer. A group has at most one pending heartbeat per
/// peer, so the size of a batch is bounded by the number of groups.
#[derive(Default)]
pub(super) struct Heartbeats {
    waiting: Mutex<BTreeMap<NodeId, Batch>>,
}

#[derive(Default)]
struct Batch {
    heartbeats: Vec<wire::Heartbeat>,
    senders: Vec<oneshot::Sender<HeartbeatResult>>,
    timeout: Duration,
}

/// Sends a heartbeat within the next [`WINDOW`], batched with any other heartbeats to the same
/// peer. `timeout` limits the wait for the result once the peer has started to respond.
pub(super) async fn send(
    transport: Arc<RaftTransport>,
    peer: NodeId,
    heartbeat: wire::Heartbeat,
    timeout: Duration,
) -> HeartbeatResult {
    let (sender, receiver) = oneshot::channel();
    let is_first = {
        let mut waiting = transport.heartbeats.waiting.lock();
        let batch = waiting.entry(peer).or_default();
        batch.heartbeats.push(heartbeat);
        batch.senders.push(sender);
        batch.timeout = batch.timeout.max(timeout);
        batch.senders.len() == 1
    };
    if is_first {
        tokio::spawn(async move {
            tokio::time::sleep(WINDOW).await;
            let batch = transport.heartbeats.waiting.lock().remove(&peer);
            if let Some(batch) = batch {
                batch.send(&transport, peer).await;
            }
        });
    }
    receiver.await.unwrap_or_else(|_| Err(no_response_error()))
}

fn no_response_error() -> RPCError<TypeConfig> {
    Unreachable::from_string("no response to the heartbeat").into()
}

impl Batch {
    async fn send(self, transport: &RaftTransport, peer: NodeId) {
        let Batch {
            heartbeats,
            senders,
            timeout,
        } = self;
        let mut senders: Vec<_> = senders.into_iter().map(Some).collect();
        let (sent_at, limits) = (Instant::now(), transport.limits());
        let sent = async {
            let connection = transport.connection(peer, Lane::Control)?;
            begin(
                &connection,
                heartbeats,
                timeout.max(limits.heartbeat_delivery()),
            )
            .await
        };
        match sent.await {
            Ok(responses) => {
                let registry = &transport.registry;
                registry.contacts.record_delivery(peer, sent_at);
                if sent_at.elapsed() <= limits.max_round_trip() {
                    registry.prompt_contacts.record_delivery(peer, sent_at);
                }
                let results = forward(responses, &mut senders);
                // If the result of a heartbeat does not arrive in time, only that heartbeat fails.
                let _ = tokio::time::timeout(timeout, results).await;
            }
            Err(error) => {
                for sender in senders.into_iter().flatten() {
                    let _ = sender.send(Err(error.clone()));
                }
            }
        }
    }
}

async fn begin(
    connection: &Connection,
    heartbeats: Vec<wire::Heartbeat>,
    timeout: Duration,
) -> Result<Streaming<wire::HeartbeatResponse>, RPCError<TypeConfig>> {
    let mut client = raft_client(connection);
    let request = wire::HeartbeatRequest { heartbeats };
    squorum_peer::call(connection, timeout, client.heartbeat(request))
        .await
        .map_err(|error| rpc_error(&error))
}

/// Forwards each heartbeat result to the group that is waiting for it, until the response stream
/// ends.
async fn forward(
    mut responses: Streaming<wire::HeartbeatResponse>,
    senders: &mut [Option<oneshot::Sender<HeartbeatResult>>],
) {
    while let Ok(Some(response)) = responses.message().await {
        for result in response.results {
            let position = usize::try_from(result.position).unwrap_or(usize::MAX);
            if let Some(sender) = senders.get_mut(position).and_then(Option::take) {
                let result = messages::to_append_result(result.result);
                let _ = sender.send(result.map_err(|_| no_response_error()));
            }
        }
    }
}
