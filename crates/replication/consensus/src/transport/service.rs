use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use futures::stream::{BoxStream, FuturesUnordered, StreamExt};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::{TransferLeaderError, TransferLeaderRequest, VoteRequest};
use squorum_log::LogId;
use squorum_peer::caller;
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

/// The gRPC service that handles Raft RPCs for the groups running on this node.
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
            let heartbeat = messages::to_heartbeat(heartbeat)?;
            let leader = heartbeat.vote.leader_id;
            // A leader of an earlier term cannot change the replica, and must learn of the new term.
            if let Err(refusal) = registry.check_leader(group.id, NodeId(leader.voted_for))
                && leader.term >= group.raft.metrics().borrow_watched().current_term
            {
                return Err(refusal);
            }
            group.raft.append_entries(heartbeat).await.map_err(stopped)
        };
        wire::HeartbeatResult {
            // A batch never contains anywhere near `u32::MAX` heartbeats.
            position: u32::try_from(position).unwrap_or(u32::MAX),
            result: result.await.ok().as_ref().map(messages::append_result),
        }
    }

    /// Looks up the group that a vote request is for. Returns an error if this node is not yet
    /// allowed to vote in that group.
    fn group_for_vote(&self, request: &wire::VoteRequest) -> Result<Arc<RunningGroup>, Status> {
        let group = self.registry.get(request.group)?;
        check_fence(&group)?;
        // A restarted node normally waits until any lease that it granted has expired. This is
        // unnecessary during a leadership transfer, because the old leader has given up its lease.
        if !request.leadership_transfer && Instant::now() < group.may_vote_at {
            return Err(Status::unavailable(
                "this node restarted recently and cannot vote yet",
            ));
        }
        let candidate = NodeId(messages::to_vote(request.vote)?.leader_id.voted_for);
        let last = request.last.map(|id| LogId::new(id.term, id.index));
        match self.registry.gate.get() {
            Some(gate) if !gate.may_elect(group.id, candidate, last) => Err(Status::unavailable(
                "the candidate lacks entries that a member has committed",
            )),
            _ => Ok(group),
        }
    }
}

fn check_fence(group: &RunningGroup) -> Result<(), Status> {
    match group.fence.is_open() {
        true => Ok(()),
        false => Err(Status::unavailable(
            "this replica was recreated and has not caught up yet",
        )),
    }
}

/// Maximum time for this node to sync the old leader's entries during a leadership transfer.
const TAKE_OVER_TIMEOUT: Duration = Duration::from_secs(5);

/// Handles a leadership transfer request. The target of the transfer may be this node or another
/// one.
///
/// The target must sync its log before it can take over, and openraft gives up if that takes more
/// than a moment. By then the old leader has already stopped serving requests, so we keep retrying
/// instead of abandoning the transfer.
async fn take_over(
    group: &RunningGroup,
    request: TransferLeaderRequest<TypeConfig>,
) -> Result<(), Status> {
    let until = Instant::now() + TAKE_OVER_TIMEOUT;
    let successor = NodeId(*request.to_node_id());
    if successor.0 == group.raft.metrics().borrow_watched().id {
        check_fence(group)?;
    }
    let _take_over = group.ballots.campaign.transfer_to(successor);
    // This is not a busy loop, because each attempt waits for the log.
    loop {
        let result = group.raft.handle_transfer_leader(request.clone()).await;
        match result.map_err(stopped)? {
            Ok(()) => return Ok(()),
            Err(TransferLeaderError::LogNotFlushed { .. }) if Instant::now() < until => {}
            Err(error) => return Err(Status::aborted(error.to_string())),
        }
    }
}

/// Returns `true` if a pre-vote request should be vetoed because this node's own election is still
/// in progress.
///
/// We never veto a candidate whose log is longer than ours. In that situation, our own campaign may
/// be stuck waiting for entries that will never arrive.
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
        let leader = caller(&request);
        let leader = leader.ok_or_else(|| messages::malformed("the caller is unknown"))?;
        let mut requests = request.into_inner();
        let opening = inbound_append::opening(&mut requests).await?;
        let group = self.registry.get(opening.group)?;
        self.registry.check_not_paused(group.id)?;
        self.registry.check_leader(group.id, leader)?;
        let responses = inbound_append::serve(Arc::clone(&self.registry), &group, leader, requests);
        Ok(Response::new(responses.boxed()))
    }

    async fn vote(
        &self,
        request: Request<wire::VoteRequest>,
    ) -> Result<Response<wire::VoteResponse>, Status> {
        let message = request.into_inner();
        let group = self.group_for_vote(&message)?;
        let mut request = messages::to_vote_request(&message)?;
        let _voting = group.ballots.begin_vote();
        if message.leadership_transfer && request.leadership_transfer_from.is_none() {
            // openraft only waives the lease of the leader that started the transfer. Below feature
            // level 13, we have to assume that this is the leader that this node follows.
            let followed = core_state(&group.raft, |state| *state.vote_ref()).await;
            request.leadership_transfer_from = Some(followed.map_err(stopped)?);
        }
        let response = group.raft.vote(request).await.map_err(stopped)?;
        Ok(Response::new(messages::vote_response(&response)))
    }

    async fn pre_vote(
        &self,
        request: Request<wire::VoteRequest>,
    ) -> Result<Response<wire::VoteResponse>, Status> {
        let request = request.into_inner();
        let group = self.group_for_vote(&request)?;
        let request = messages::to_vote_request(&request)?;
        if vetoes(&group, &request) {
            return Err(Status::new(
                VETO,
                "this node is already a candidate in an election",
            ));
        }
        if !group
            .ballots
            .may_grant_pre_vote(NodeId(request.vote.leader_id.voted_for))
        {
            return Err(Status::unavailable(
                "this node is already supporting another candidate in the election",
            ));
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
        self.registry.check_not_paused(group.id)?;
        let sender = NodeId(leader.leader_id.voted_for);
        self.registry.check_leader(group.id, sender)?;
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
