use std::fmt;
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::{BoxStream, Stream, StreamExt, TryStreamExt};
use openraft::EmptyNode;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::SnapshotOf;
use squorum_peer::{CallError, Connection, Lane, MESSAGE_BYTES_MAX, call};
use squorum_proto::raft::raft_client::RaftClient;
use squorum_types::{GroupId, NodeId};
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::Instant;
use tonic::{Code, Response, Status};

use super::ballots::{Ballots, RequestKind};
use super::higher_vote::Link;
use super::learners::{Learners, SentHeartbeat};
use super::snapshot_pace::SnapshotPace;
use super::tenure::Tenure;
use super::ticker::{TICKS_PER_HEARTBEAT, heartbeat_grace};
use super::{RaftTransport, append, heartbeat, messages, snapshot};
use crate::entry_log::LogView;
use crate::options::ApplyOn;
use crate::raft_types::{RaftVote, TypeConfig};
use crate::snapshot::SnapshotData;

/// A factory that creates the network clients of one group for openraft.
pub(crate) struct Network {
    pub(crate) transport: Arc<RaftTransport>,
    pub(crate) group: GroupId,
    pub(crate) log: Arc<LogView>,
    pub(crate) ballots: Arc<Ballots>,
    pub(crate) learners: Arc<Learners>,
    pub(crate) tenure: Arc<Tenure>,
    pub(crate) apply_on: ApplyOn,
    pub(crate) heartbeat_interval: Duration,
}

/// A client that sends one group's Raft RPCs to one peer.
pub(crate) struct PeerClient {
    transport: Arc<RaftTransport>,
    group: GroupId,
    log: Arc<LogView>,
    ballots: Arc<Ballots>,
    learners: Arc<Learners>,
    tenure: Arc<Tenure>,
    node: NodeId,
    apply_on: ApplyOn,
    heartbeat_interval: Duration,
    /// Whether this client is used only for heartbeats. Heartbeats are batched across all groups.
    for_heartbeats: bool,
    /// A permit to send a snapshot. If the client has to wait for a permit, it stores the permit
    /// here and uses it when openraft retries the transfer.
    permit: Option<OwnedSemaphorePermit>,
}

impl RaftTransport {
    pub(super) fn connection(
        &self,
        node: NodeId,
        lane: Lane,
    ) -> Result<Connection, RPCError<TypeConfig>> {
        self.peers
            .connection(node, lane)
            .map_err(|error| Unreachable::from_string(error).into())
    }
}

pub(super) fn raft_client(connection: &Connection) -> RaftClient<Connection> {
    RaftClient::new(connection.clone())
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX)
}

/// Converts an RPC error into an openraft error. The variant matters, because openraft backs off
/// after `Unreachable` but simply retries after `NetworkError`.
pub(super) fn rpc_error(error: &CallError) -> RPCError<TypeConfig> {
    // If the response came from a process that has not been admitted, the request never reached the
    // real member and cannot have affected the group. Report the member as unreachable in that
    // case, so that openraft backs off.
    let is_member = !matches!(error, CallError::UnadmittedIncarnation);
    if is_member && error.may_have_been_processed() {
        NetworkError::from_string(error).into()
    } else {
        Unreachable::from_string(error).into()
    }
}

fn malformed(status: &Status) -> RPCError<TypeConfig> {
    NetworkError::from_string(status.message()).into()
}

/// Timeout for vote and leadership transfer requests. The peer needs several disk syncs to handle
/// them, and may have to finish earlier syncs first.
const VOTE_TIMEOUT: Duration = Duration::from_secs(10);
/// The gRPC status code that a candidate returns to veto another node's pre-vote request. Nodes
/// running older versions treat this code as if the candidate had not responded.
pub(super) const VETO: Code = Code::Aborted;

impl Network {
    fn client(&self, target: u64, for_heartbeats: bool) -> PeerClient {
        PeerClient {
            transport: Arc::clone(&self.transport),
            group: self.group,
            log: Arc::clone(&self.log),
            ballots: Arc::clone(&self.ballots),
            learners: Arc::clone(&self.learners),
            tenure: Arc::clone(&self.tenure),
            node: NodeId(target),
            apply_on: self.apply_on,
            heartbeat_interval: self.heartbeat_interval,
            for_heartbeats,
            permit: None,
        }
    }
}

impl PeerClient {
    fn link(&self) -> Link {
        Link {
            leader: self.transport.peers.node(),
            peer: self.node,
        }
    }

    async fn request<T, F>(
        &self,
        timeout: Duration,
        rpc: impl FnOnce(RaftClient<Connection>) -> F,
    ) -> Result<T, RPCError<TypeConfig>>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        let connection = self.transport.connection(self.node, Lane::Control)?;
        let response = call(&connection, timeout, rpc(raft_client(&connection)));
        response.await.map_err(|error| rpc_error(&error))
    }
}

impl fmt::Debug for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Network")
            .field("group", &self.group)
            .finish_non_exhaustive()
    }
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = PeerClient;

    async fn new_client(&mut self, target: u64, _node: &EmptyNode) -> PeerClient {
        self.client(target, false)
    }

    async fn new_heartbeat_client(&mut self, target: u64, _node: &EmptyNode) -> PeerClient {
        self.client(target, true)
    }
}

impl RaftNetworkV2<TypeConfig> for PeerClient {
    type SnapshotData = SnapshotData;

    /// Sends a heartbeat. openraft only calls this method for heartbeats, because entries are sent
    /// through `stream_append`.
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
        assert!(
            request.entries.is_empty(),
            "entries must be sent through the append stream"
        );
        // The ticker triggers no heartbeats during a pause, but a linearizable read does.
        if self.tenure.is_paused() {
            return Err(NetworkError::from_string("the leader has given up").into());
        }
        let interval = self.heartbeat_interval * TICKS_PER_HEARTBEAT;
        let sent = SentHeartbeat::new(&request, Instant::now());
        if self.learners.is_redundant(self.node, sent, interval) {
            // openraft ignores a failed heartbeat, whereas a success would count as a response.
            return Err(NetworkError::from_string("the learner needs no heartbeat yet").into());
        }
        let message = messages::heartbeat(self.group, &request);
        let transport = Arc::clone(&self.transport);
        let timeout = self.heartbeat_interval * 9 / 10 + heartbeat_grace(self.heartbeat_interval);
        let result = heartbeat::send(transport, self.node, message, timeout).await?;
        if result.is_ok() {
            self.learners.record_ack(self.node, sent);
        }
        Ok(self.link().adapt(result))
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<
        's,
        Result<
            BoxStream<'s, Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>>,
            RPCError<TypeConfig>,
        >,
    >
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin + 'static,
    {
        if self.for_heartbeats {
            return openraft::network::stream_append_sequential(self, input, option);
        }
        Box::pin(async move {
            let connection = self.transport.connection(self.node, Lane::Append)?;
            let tenure = Arc::clone(&self.tenure);
            let input = Box::pin(input.then(move |request| {
                let tenure = Arc::clone(&tenure);
                async move {
                    tenure.wait_while_paused().await;
                    request
                }
            }));
            let (results, link) = (append::stream(connection, self.group, input), self.link());
            Ok(results.map_ok(move |result| link.adapt(result)).boxed())
        })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let _pending = self.ballots.begin_request(RequestKind::Vote, self.node);
        let request = messages::vote_request(self.group, &request);
        let rpc = |mut client: RaftClient<_>| async move { client.vote(request).await };
        let response = self.request(VOTE_TIMEOUT, rpc).await.and_then(|response| {
            messages::to_vote_response(response).map_err(|status| malformed(&status))
        });
        let granted = response.as_ref().is_ok_and(|vote| vote.vote_granted);
        self.ballots.campaign.responded(self.node, granted);
        response
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let pre_vote = self.ballots.vetoes.request(self.node);
        let (campaign, pending) = (&self.ballots.campaign, self.ballots.pending_voters());
        if pending.contains(&self.node) || campaign.is_undecided(&pending) {
            return Err(
                NetworkError::from_string("the previous election is still undecided").into(),
            );
        }
        let _pending = self.ballots.begin_request(RequestKind::PreVote, self.node);
        // A pre-vote requires no disk I/O.
        let timeout = self.transport.limits().election_timeout_min();
        let deadline = Instant::now() + timeout;
        let request = messages::vote_request(self.group, &request);
        let note_veto = |status: &Status| {
            if status.code() == VETO {
                pre_vote.record_veto();
            }
        };
        let rpc = |mut client: RaftClient<_>| async move {
            client.pre_vote(request).await.inspect_err(note_veto)
        };
        let response = self.request(timeout, rpc).await?;
        let response = messages::to_vote_response(response).map_err(|status| malformed(&status))?;
        if response.vote_granted && pre_vote.wait_for_veto(deadline).await {
            return Err(NetworkError::from_string("another election is in progress").into());
        }
        Ok(response)
    }

    async fn full_snapshot(
        &mut self,
        vote: RaftVote,
        snapshot: SnapshotOf<TypeConfig, SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let connection = self.transport.connection(self.node, Lane::Snapshot)?;
        let permits = || Arc::clone(&self.transport.snapshot_permit);
        let Some(_permit) = self
            .permit
            .take()
            .or_else(|| permits().try_acquire_owned().ok())
        else {
            // Another snapshot is being sent, so we have to wait for a permit. In the meantime, the
            // entries that follow our snapshot may be purged, which would make it useless. Once we
            // have the permit, return an error so that openraft retries with a fresh snapshot.
            drop(snapshot);
            tokio::select! {
                biased;
                closed = cancel => return Err(closed.into()),
                permit = permits().acquire_owned() => self.permit = permit.ok(),
            }
            let waited = NetworkError::from_string(
                "the snapshot had to wait for another transfer to finish; retrying with a \
                 fresh snapshot",
            );
            return Err(RPCError::from(waited).into());
        };
        let last = snapshot.meta.last_log_id.map_or(0, |id| id.index());
        let hold = self.log.holds.begin(self.node, last);
        let data = snapshot.snapshot;
        let metrics = &self.transport.registry.snapshots;
        let counted = metrics.begin();
        let meter = snapshot::Meter {
            pace: SnapshotPace::new(&self.transport.snapshot_job, &self.log.appended),
            sent_bytes: &metrics.sent_bytes,
            hold: &hold,
        };
        let sending = snapshot::send(&connection, self.group, &vote, data, self.apply_on, meter);
        let peer_vote = tokio::select! {
            biased;
            closed = cancel => return Err(closed.into()),
            sent = sending => sent?,
        };
        if peer_vote <= vote {
            hold.installed();
            counted.done();
            return Ok(SnapshotResponse::new(peer_vote));
        }
        // The peer has a higher vote, so it has discarded the snapshot.
        Ok(SnapshotResponse::new(self.link().vote_to_adopt(peer_vote)))
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RPCError<TypeConfig>> {
        let request = messages::transfer_request(self.group, &request);
        let rpc =
            |mut client: RaftClient<_>| async move { client.transfer_leadership(request).await };
        self.request(VOTE_TIMEOUT, rpc).await?;
        Ok(Ok(()))
    }
}
