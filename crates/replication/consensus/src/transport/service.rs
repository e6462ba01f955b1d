use std::fmt;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::stream::{BoxStream, FuturesUnordered, StreamExt};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::{
    AppendEntriesRequest, StreamAppendResult, TransferLeaderError, TransferLeaderRequest,
    VoteRequest,
};
use squorum_proto::raft as wire;
use squorum_proto::raft::raft_server::Raft;
use squorum_types::NodeId;
use tokio::time::Instant;
use tonic::{Request, Response, Status, Streaming};

use super::client::VETO;
use super::registry::{Registry, RunningGroup};
use super::{inbound_append, inbound_snapshot, messages};
use crate::core_state::core_state;
use crate::raft_types::TypeConfig;

/// Answers what peers ask of the groups that run on this node.
pub struct RaftService {
    registry: Arc<Registry>,
}

type ResponseStream<T> = BoxStream<'static, Result<T, Status>>;

impl RaftService {
    pub(super) fn new(registry: Arc<Registry>) -> RaftService {
        RaftService { registry }
    }

    async fn heartbeat_result(
        registry: Arc<Registry>,
        position: usize,
        heartbeat: wire::Heartbeat,
    ) -> wire::HeartbeatResult {
        let result = async {
            let group = registry.get(heartbeat.group)?;
            promise(&group, messages::to_heartbeat(heartbeat)?).await
        };
        wire::HeartbeatResult {
            // One message has far fewer heartbeats.
            position: u32::try_from(position).unwrap_or(u32::MAX),
            result: result.await.ok().as_ref().map(messages::append_result),
        }
    }

    /// The group, if this node may vote in it already.
    fn voter(&self, request: &wire::VoteRequest) -> Result<Arc<RunningGroup>, Status> {
        let group = self.registry.get(request.group)?;
        // A leader that hands over has given up its lease.
        if !request.leadership_transfer && Instant::now() < group.votes_from {
            return Err(Status::unavailable("restarted a moment ago"));
        }
        Ok(group)
    }
}

/// An answer that takes longer waits for the disk.
const PROMPT: Duration = Duration::from_millis(5);

/// Answers a heartbeat: the leader may count on this node for a lease.
///
/// openraft answers when all is synced that came before. The promise needs no disk, and a leader that
/// had to wait for it could neither read from its own state nor take entries on a slow one.
async fn promise(
    group: &RunningGroup,
    heartbeat: AppendEntriesRequest<TypeConfig>,
) -> Result<StreamAppendResult<TypeConfig>, Status> {
    let (leader, previous) = (heartbeat.vote, heartbeat.prev_log_id);
    let mut answer = pin!(append(group, heartbeat));
    if let Ok(answer) = tokio::time::timeout(PROMPT, answer.as_mut()).await {
        return answer;
    }
    // The core takes one after the other, so it has seen the heartbeat when it says this.
    let vote = core_state(&group.raft, |state| *state.vote_ref()).await;
    let is_promised = vote.map_err(stopped)? == leader;
    match answer.as_mut().now_or_never() {
        Some(answer) => answer,
        None if is_promised => Ok(Ok(previous)),
        None => answer.await,
    }
}

/// One append that waits for its own answer.
async fn append(
    group: &RunningGroup,
    request: AppendEntriesRequest<TypeConfig>,
) -> Result<StreamAppendResult<TypeConfig>, Status> {
    let previous = request.prev_log_id;
    let response = group.raft.append_entries(request).await.map_err(stopped)?;
    if response.is_conflict() && previous.is_none() {
        return Err(Status::internal("nothing conflicts with the log's begin"));
    }
    Ok(response.into_stream_result(previous, previous))
}

/// Time for this node to sync the log of the leader that hands over.
const TAKE_OVER_TIMEOUT: Duration = Duration::from_secs(5);

/// Obeys a leader that wants this node, or another, to lead. That leader has given up already, so it
/// is better to wait for the disk, for which openraft has little patience, than to let the order go.
async fn take_over(
    group: &RunningGroup,
    request: TransferLeaderRequest<TypeConfig>,
) -> Result<(), Status> {
    let until = Instant::now() + TAKE_OVER_TIMEOUT;
    let successor = NodeId(*request.to_node_id());
    let _take_over = group.ballots.campaign.transfer_to(successor);
    // Every round waits for the log.
    loop {
        let taken = group.raft.handle_transfer_leader(request.clone()).await;
        match taken.map_err(stopped)? {
            Ok(()) => return Ok(()),
            Err(TransferLeaderError::LogNotFlushed { .. }) if Instant::now() < until => {}
            Err(error) => return Err(Status::aborted(error.to_string())),
        }
    }
}

/// Whether the sender of a pre-vote must wait for this node's campaign. A sender with a longer log need
/// not: this node may be waiting for entries that never arrive.
fn vetoes(group: &RunningGroup, request: &VoteRequest<TypeConfig>) -> bool {
    let (ballots, rival) = (&group.ballots, NodeId(request.vote.leader_id.voted_for));
    let own_index = group.raft.metrics().borrow_watched().last_log_index;
    request.last_log_id.map(|id| id.index()) <= own_index
        && ballots.campaign.vetoes(rival, &ballots.pending_voters())
}

pub(super) fn stopped(error: impl fmt::Display) -> Status {
    Status::unavailable(format!("the group has stopped: {error}"))
}

#[tonic::async_trait]
impl Raft for RaftService {
    type HeartbeatStream = ResponseStream<wire::HeartbeatResponse>;
    type AppendStream = ResponseStream<wire::AppendResponse>;

    async fn heartbeat(
        &self,
        request: Request<wire::HeartbeatRequest>,
    ) -> Result<Response<Self::HeartbeatStream>, Status> {
        let heartbeats = request.into_inner().heartbeats;
        let limit = heartbeats.len().max(1);
        let results: FuturesUnordered<_> = heartbeats
            .into_iter()
            .enumerate()
            .map(|(position, heartbeat)| {
                Self::heartbeat_result(Arc::clone(&self.registry), position, heartbeat)
            })
            .collect();
        let responses = results
            .ready_chunks(limit)
            .map(|results| Ok(wire::HeartbeatResponse { results }));
        Ok(Response::new(responses.boxed()))
    }

    async fn append(
        &self,
        request: Request<Streaming<wire::AppendRequest>>,
    ) -> Result<Response<Self::AppendStream>, Status> {
        let mut requests = request.into_inner();
        let opening = inbound_append::opening(&mut requests).await?;
        let group = self.registry.get(opening.group)?;
        self.registry.check_replicates(group.id)?;
        let responses = inbound_append::serve(Arc::clone(&self.registry), &group, requests);
        Ok(Response::new(responses.boxed()))
    }

    async fn vote(
        &self,
        request: Request<wire::VoteRequest>,
    ) -> Result<Response<wire::VoteResponse>, Status> {
        let request = request.into_inner();
        let group = self.voter(&request)?;
        let request = messages::to_vote_request(&request)?;
        let _giving = group.ballots.give();
        let response = group.raft.vote(request).await.map_err(stopped)?;
        Ok(Response::new(messages::vote_response(&response)))
    }

    async fn pre_vote(
        &self,
        request: Request<wire::VoteRequest>,
    ) -> Result<Response<wire::VoteResponse>, Status> {
        let request = request.into_inner();
        let group = self.voter(&request)?;
        let request = messages::to_vote_request(&request)?;
        if vetoes(&group, &request) {
            return Err(Status::new(VETO, "this node is being elected"));
        }
        if !group
            .ballots
            .may_promise(NodeId(request.vote.leader_id.voted_for))
        {
            return Err(Status::unavailable("is for another candidate"));
        }
        let response = group.raft.pre_vote(request).await.map_err(stopped)?;
        Ok(Response::new(messages::vote_response(&response)))
    }

    async fn transfer_leadership(
        &self,
        request: Request<wire::TransferLeadershipRequest>,
    ) -> Result<Response<wire::TransferLeadershipResponse>, Status> {
        let request = request.into_inner();
        let group = self.registry.get(request.group)?;
        let request = messages::to_transfer_request(request)?;
        take_over(&group, request).await?;
        Ok(Response::new(wire::TransferLeadershipResponse {}))
    }

    async fn install_snapshot(
        &self,
        request: Request<Streaming<wire::InstallSnapshotRequest>>,
    ) -> Result<Response<wire::InstallSnapshotResponse>, Status> {
        let mut requests = request.into_inner();
        let opening = inbound_snapshot::opening(&mut requests).await?;
        let group = self.registry.get(opening.group)?;
        let leader = messages::to_vote(opening.vote)?;
        self.registry.check_replicates(group.id)?;
        let vote = inbound_snapshot::install(&self.registry, &group, leader, requests).await?;
        let vote = Some(messages::vote(&vote));
        Ok(Response::new(wire::InstallSnapshotResponse { vote }))
    }
}

impl fmt::Debug for RaftService {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RaftService")
    }
}
