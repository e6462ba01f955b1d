//! The RPC client for leaders on other nodes.

use std::time::Duration;

use bytes::Bytes;
use squorum_peer::{CallError, Connection, Lane, MESSAGE_BYTES_MAX, Peers, call};
use squorum_proto::gateway::gateway_client::GatewayClient;
use squorum_proto::gateway::{
    ConfirmMetaRequest, CountRequest, Counts, ObservedDenial, ProposeMetaRequest, ReadJobsRequest,
    ReadRefusalsRequest, ReadTrafficRequest, ReadTrafficResponse, SubmitRequest,
    confirm_meta_response, count_response, propose_meta_response,
};
use squorum_proto::push::JobReport;
use squorum_queue::RESPONSE_BYTES;
use squorum_types::limits::{self, RECEIVE_MESSAGES};
use squorum_types::{NodeId, PartitionId, ShardId};
use tokio::time::Instant;
use tonic::{Response, Status};

use super::convert::{decode_responses, not_leader};
use crate::proposals::batch::{Batch, SubmitError, SubmittedBatch};

pub type Client = GatewayClient<Connection>;

/// Checks at compile time that the largest possible response to a batch fits in one RPC message.
///
/// The message bodies in a response can exceed `RESPONSE_BYTES` by the size of one full receive,
/// and the outcomes need some space as well.
const _: () = {
    let receive_bytes = *RECEIVE_MESSAGES.end() as usize * limits::MESSAGE_BYTES_MAX;
    assert!(RESPONSE_BYTES + receive_bytes + (1 << 20) <= MESSAGE_BYTES_MAX);
};

/// Minimum timeout for an RPC, even if the deadline is closer.
const TIMEOUT_MIN: Duration = Duration::from_millis(100);

/// A client for the gateway service of other nodes. Cheap to clone.
#[derive(Clone, Debug)]
pub struct LeaderClient {
    pub peers: Peers,
}

impl LeaderClient {
    pub fn new(peers: Peers) -> LeaderClient {
        LeaderClient { peers }
    }

    pub(crate) async fn submit(
        &self,
        leader: NodeId,
        batch: Batch,
        deadline: Instant,
    ) -> SubmittedBatch {
        let count = batch.commands.len();
        let rpc = |mut client: Client| async move { client.submit(batch).await };
        let response = self.send_rpc(leader, deadline, rpc).await?;
        decode_responses(response.result, count)
    }

    /// Waits until the messages in the leader's outbox have reached their target shards, or until
    /// the leader gives up waiting.
    pub(crate) async fn transferred(&self, leader: NodeId, shard: ShardId) {
        let request = SubmitRequest {
            shard: shard.0.into(),
            after_transfers: true,
            ..SubmitRequest::default()
        };
        let rpc = |mut client: Client| async move { client.submit(request).await };
        // The wait is best effort, so the caller continues even if the RPC fails.
        let _ = self
            .send_rpc(leader, Instant::now() + self.peers.limits().request(), rpc)
            .await;
    }

    pub(crate) async fn count(
        &self,
        leader: NodeId,
        partition: PartitionId,
        deadline: Instant,
    ) -> Result<Counts, SubmitError> {
        let request = CountRequest {
            partition: Some(partition.into()),
        };
        let rpc = |mut client: Client| async move { client.count(request).await };
        match self.send_rpc(leader, deadline, rpc).await?.result {
            Some(count_response::Result::Counts(counts)) => Ok(counts),
            Some(count_response::Result::NotLeader(hint)) => Err(not_leader(&hint)),
            None => Err(SubmitError::OutcomeUnknown),
        }
    }

    /// Proposes a command to the metadata group and returns the index of the entry that contains
    /// it.
    pub(crate) async fn propose_meta(
        &self,
        leader: NodeId,
        command: Bytes,
        deadline: Instant,
    ) -> Result<u64, SubmitError> {
        let request = ProposeMetaRequest { command };
        let rpc = |mut client: Client| async move { client.propose_meta(request).await };
        match self.send_rpc(leader, deadline, rpc).await?.result {
            Some(propose_meta_response::Result::LogIndex(index)) => Ok(index),
            Some(propose_meta_response::Result::NotLeader(hint)) => Err(not_leader(&hint)),
            Some(propose_meta_response::Result::OutcomeUnknown(_)) | None => {
                Err(SubmitError::OutcomeUnknown)
            }
        }
    }

    /// Returns a read index for the metadata group. A replica that has applied the log up to this
    /// index reflects every write that was acknowledged before this call.
    pub(crate) async fn confirm_meta(
        &self,
        leader: NodeId,
        request: ConfirmMetaRequest,
        deadline: Instant,
    ) -> Result<u64, SubmitError> {
        let rpc = |mut client: Client| async move { client.confirm_meta(request).await };
        match self.send_rpc(leader, deadline, rpc).await?.result {
            Some(confirm_meta_response::Result::LogIndex(index)) => Ok(index),
            Some(confirm_meta_response::Result::NotLeader(hint)) => Err(not_leader(&hint)),
            None => Err(SubmitError::OutcomeUnknown),
        }
    }

    /// Fetches the per-queue traffic counters of another node. The node does not have to be a
    /// leader.
    pub async fn traffic(
        &self,
        node: NodeId,
        request: ReadTrafficRequest,
        deadline: Instant,
    ) -> Result<ReadTrafficResponse, SubmitError> {
        let rpc = |mut client: Client| async move { client.read_traffic(request).await };
        self.send_rpc(node, deadline, rpc).await
    }

    /// Fetches the requests that another node would have denied if authentication were enabled.
    pub async fn denials(
        &self,
        node: NodeId,
        deadline: Instant,
    ) -> Result<Vec<ObservedDenial>, SubmitError> {
        let rpc =
            |mut client: Client| async move { client.read_refusals(ReadRefusalsRequest {}).await };
        Ok(self.send_rpc(node, deadline, rpc).await?.denials)
    }

    /// Returns one page of the jobs that `node` runs.
    pub async fn jobs(
        &self,
        node: NodeId,
        request: ReadJobsRequest,
        deadline: Instant,
    ) -> Result<Vec<JobReport>, SubmitError> {
        let rpc = |mut client: Client| async move { client.read_jobs(request).await };
        Ok(self.send_rpc(node, deadline, rpc).await?.jobs)
    }

    /// Sends an RPC to the gateway service of `leader`. On failure, the error indicates whether the
    /// request may have been processed.
    pub(super) async fn send_rpc<T, F>(
        &self,
        leader: NodeId,
        deadline: Instant,
        rpc: impl FnOnce(Client) -> F,
    ) -> Result<T, SubmitError>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        self.send_on(Lane::Request, leader, deadline, rpc).await
    }

    /// Like [`send_rpc`](Self::send_rpc), but uses the given connection to the node.
    pub async fn send_on<T, F>(
        &self,
        lane: Lane,
        leader: NodeId,
        deadline: Instant,
        rpc: impl FnOnce(Client) -> F,
    ) -> Result<T, SubmitError>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        let connection = self.peers.connection(leader, lane);
        // This fails if we do not have the leader's address yet. Return a retryable error, because
        // the address will arrive through gossip.
        let connection = connection.map_err(|_| SubmitError::NotLeader { leader: None })?;
        let client = GatewayClient::new(connection.clone())
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX);
        call(&connection, timeout(deadline), rpc(client))
            .await
            .map_err(|error| submit_error(leader, &error))
    }
}

fn timeout(deadline: Instant) -> Duration {
    deadline
        .saturating_duration_since(Instant::now())
        .max(TIMEOUT_MIN)
}

fn submit_error(leader: NodeId, error: &CallError) -> SubmitError {
    tracing::debug!(%leader, %error, "request to the leader failed");
    if error.may_have_been_processed() {
        SubmitError::OutcomeUnknown
    } else {
        SubmitError::NotLeader { leader: None }
    }
}
