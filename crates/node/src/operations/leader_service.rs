//! Handles RPCs from the gateways of other nodes.

use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use futures::stream::BoxStream;
use prost::Message;
use squorum_proto::gateway::gateway_server::Gateway as GatewayRpc;
use squorum_proto::gateway::{
    ConfirmMetaRequest, ConfirmMetaResponse, CountRequest, CountResponse, PeekRequest,
    PeekResponse, ProposeMetaRequest, ProposeMetaResponse, ReadJobsRequest, ReadJobsResponse,
    ReadRefusalsRequest, ReadRefusalsResponse, ReadTrafficRequest, ReadTrafficResponse,
    SubmitRequest, SubmitResponse, confirm_meta_response, count_response, list_groups_response,
    peek_response, propose_meta_response, read_sources_response,
};
use squorum_proto::{decode_shard, gateway as proto, meta, queue};
use squorum_queue::SELECTED_MESSAGES_MAX;
use squorum_types::PartitionId;
use tokio::time::Instant;
use tonic::{Request, Response, Status, Streaming};

use super::denials;
use super::leader_reads::TOO_MANY_PEEKS;
use super::{Gateway, WeakGateway};
use crate::proposals::leader::convert::{self, not_leader_message};
use crate::proposals::leader::peek;
use crate::proposals::{MetaHandle, SubmitError};
use crate::shards::{Replica, report_leader, serve_mirror};

/// Timeout for RPCs that do not specify their own deadline.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The server for the `Gateway` service that is defined in `gateway.proto`. It runs on the peer
/// port.
pub(crate) struct LeaderService {
    pub(crate) started: WeakGateway,
    pub(crate) starting_meta: StartingMeta,
}

/// Provides access to the metadata group while the node is still starting.
///
/// In a new cluster, the node that is elected leader of the metadata group may be unable to build
/// the bootstrap command itself. In that case another node sends it the command. The leader has to
/// accept the command even though it has not created its gateway yet.
pub(crate) type StartingMeta = Arc<OnceLock<Weak<MetaHandle>>>;

impl LeaderService {
    fn gateway(&self) -> Result<Arc<Gateway>, Status> {
        let gateway = self.started.get();
        gateway.ok_or_else(|| Status::unavailable("the node is still starting"))
    }

    fn replica(&self, shard: u32) -> Result<Arc<Replica>, Status> {
        let shard = decode_shard(shard).map_err(|_| malformed("shard"))?;
        let replica = self.gateway()?.groups.shards.replica(shard);
        replica.ok_or_else(|| Status::unavailable("the node has no replica of the shard"))
    }
}

#[tonic::async_trait]
impl GatewayRpc for LeaderService {
    async fn submit(
        &self,
        request: Request<SubmitRequest>,
    ) -> Result<Response<SubmitResponse>, Status> {
        let batch = request.into_inner();
        let shard = convert::checked_shard(&batch).map_err(malformed)?;
        let gateway = self.gateway()?;
        if batch.after_transfers {
            gateway.transferred(shard).await;
        }
        let outcomes = match gateway.groups.shards.replica(shard) {
            Some(replica) if replica.is_leader() => replica.proposer.submit(batch).await,
            replica => {
                let leader = replica.and_then(|it| it.group.leadership().leader);
                Err(SubmitError::NotLeader { leader })
            }
        };
        Ok(Response::new(convert::submit_response(outcomes)))
    }

    async fn find_leader(
        &self,
        request: Request<proto::FindLeaderRequest>,
    ) -> Result<Response<proto::ShardLeader>, Status> {
        let request = request.into_inner();
        let replica = self.replica(request.shard)?;
        Ok(Response::new(report_leader(&replica, request).await))
    }

    async fn inspect_survivor(
        &self,
        request: Request<proto::InspectSurvivorRequest>,
    ) -> Result<Response<proto::SurvivorState>, Status> {
        let shard = decode_shard(request.into_inner().shard).map_err(|_| malformed("shard"))?;
        let state = self.gateway()?.inspect_survivor(shard);
        state
            .map(Response::new)
            .map_err(|error| Status::unavailable(error.to_string()))
    }

    type WatchMirrorStream = BoxStream<'static, Result<proto::MirrorUpdate, Status>>;

    async fn watch_mirror(
        &self,
        request: Request<Streaming<proto::MirrorRequest>>,
    ) -> Result<Response<Self::WatchMirrorStream>, Status> {
        let mut requests = request.into_inner();
        let first = tokio::time::timeout(TIMEOUT, requests.message()).await;
        let first = first.unwrap_or(Ok(None))?.ok_or(malformed("stream"))?;
        let replica = self.replica(first.shard)?;
        Ok(Response::new(serve_mirror(replica, first, requests)))
    }

    async fn count(
        &self,
        request: Request<CountRequest>,
    ) -> Result<Response<CountResponse>, Status> {
        let partition = partition_of(request.into_inner().partition)?;
        let result = match self.gateway()?.count_locally(partition).await {
            Ok(counts) => count_response::Result::Counts(counts),
            Err(leader) => count_response::Result::NotLeader(not_leader_message(leader)),
        };
        Ok(Response::new(CountResponse {
            result: Some(result),
        }))
    }

    async fn peek(&self, request: Request<PeekRequest>) -> Result<Response<PeekResponse>, Status> {
        let query = peek::decode_request(&request.into_inner()).map_err(malformed)?;
        let deadline = Instant::now() + TIMEOUT;
        let result = match self.gateway()?.peek_locally(&query, deadline).await {
            Ok(Some(peeked)) => {
                peek_response::Result::Messages(peek::encode_response(peeked, &query))
            }
            Ok(None) => return Err(Status::resource_exhausted(TOO_MANY_PEEKS)),
            Err(leader) => peek_response::Result::NotLeader(not_leader_message(leader)),
        };
        Ok(Response::new(PeekResponse {
            result: Some(result),
        }))
    }

    async fn list_groups(
        &self,
        request: Request<proto::ListGroupsRequest>,
    ) -> Result<Response<proto::ListGroupsResponse>, Status> {
        let (request, gateway) = (request.into_inner(), self.gateway()?);
        let (partition, deadline) = (partition_of(request.partition)?, Instant::now() + TIMEOUT);
        let result = match gateway
            .list_groups_locally(partition, request, deadline)
            .await
        {
            Ok(Some(groups)) => list_groups_response::Result::Groups(groups),
            Ok(None) => return Err(Status::resource_exhausted(TOO_MANY_PEEKS)),
            Err(leader) => list_groups_response::Result::NotLeader(not_leader_message(leader)),
        };
        Ok(Response::new(proto::ListGroupsResponse {
            result: Some(result),
        }))
    }

    async fn read_sources(
        &self,
        request: Request<proto::ReadSourcesRequest>,
    ) -> Result<Response<proto::ReadSourcesResponse>, Status> {
        let (request, gateway) = (request.into_inner(), self.gateway()?);
        if request.seqs.len() > SELECTED_MESSAGES_MAX {
            return Err(malformed("sequence numbers"));
        }
        let (partition, deadline) = (partition_of(request.partition)?, Instant::now() + TIMEOUT);
        let result = match gateway
            .read_sources_locally(partition, request.seqs, request.with_ids, deadline)
            .await
        {
            Ok(Some(sources)) => read_sources_response::Result::Sources(sources),
            Ok(None) => return Err(Status::resource_exhausted(TOO_MANY_PEEKS)),
            Err(leader) => read_sources_response::Result::NotLeader(not_leader_message(leader)),
        };
        Ok(Response::new(proto::ReadSourcesResponse {
            result: Some(result),
        }))
    }

    async fn propose_meta(
        &self,
        request: Request<ProposeMetaRequest>,
    ) -> Result<Response<ProposeMetaResponse>, Status> {
        let command = meta::Command::decode(request.into_inner().command);
        let command = command.map_err(|_| malformed("command"))?;
        let proposed = match self.starting_meta.get().and_then(Weak::upgrade) {
            Some(meta) => meta.propose_locally(command).await,
            None => self.gateway()?.groups.meta.propose_locally(command).await,
        };
        let result = match proposed {
            Ok(applied) => propose_meta_response::Result::LogIndex(applied.index),
            Err(SubmitError::OutcomeUnknown) => {
                propose_meta_response::Result::OutcomeUnknown(proto::OutcomeUnknown {})
            }
            Err(SubmitError::NotLeader { leader }) => {
                propose_meta_response::Result::NotLeader(not_leader_message(leader))
            }
            Err(SubmitError::Stopped) => {
                propose_meta_response::Result::NotLeader(not_leader_message(None))
            }
        };
        Ok(Response::new(ProposeMetaResponse {
            result: Some(result),
        }))
    }

    async fn confirm_meta(
        &self,
        request: Request<ConfirmMetaRequest>,
    ) -> Result<Response<ConfirmMetaResponse>, Status> {
        let deadline = Instant::now() + TIMEOUT;
        let request = request.into_inner();
        let result = match self
            .gateway()?
            .groups
            .meta
            .confirm_locally(request, deadline)
            .await
        {
            Ok(index) => confirm_meta_response::Result::LogIndex(index),
            Err(leader) => confirm_meta_response::Result::NotLeader(not_leader_message(leader)),
        };
        Ok(Response::new(ConfirmMetaResponse {
            result: Some(result),
        }))
    }

    async fn read_traffic(
        &self,
        request: Request<ReadTrafficRequest>,
    ) -> Result<Response<ReadTrafficResponse>, Status> {
        let report = self.gateway()?.local_report(request.get_ref());
        Ok(Response::new(report.into()))
    }

    async fn read_history(
        &self,
        request: Request<proto::ReadHistoryRequest>,
    ) -> Result<Response<proto::ReadHistoryResponse>, Status> {
        let page = self.gateway()?.monitor.history_page(request.get_ref());
        Ok(Response::new(page))
    }

    async fn read_replicas(
        &self,
        request: Request<proto::ReadReplicasRequest>,
    ) -> Result<Response<proto::ReadReplicasResponse>, Status> {
        let (request, gateway) = (request.into_inner(), self.gateway()?);
        Ok(Response::new(gateway.read_local_replicas(request).await))
    }

    async fn read_overview(
        &self,
        request: Request<proto::ReadOverviewRequest>,
    ) -> Result<Response<proto::ReadOverviewResponse>, Status> {
        let (request, gateway) = (request.into_inner(), self.gateway()?);
        gateway.serve_overview(request).await.map(Response::new)
    }

    async fn read_series(
        &self,
        request: Request<proto::ReadSeriesRequest>,
    ) -> Result<Response<proto::ReadSeriesResponse>, Status> {
        let (request, gateway) = (request.into_inner(), self.gateway()?);
        gateway.serve_series(&request).map(Response::new)
    }

    async fn read_jobs(
        &self,
        request: Request<ReadJobsRequest>,
    ) -> Result<Response<ReadJobsResponse>, Status> {
        let jobs = self.gateway()?.local_jobs(request.get_ref());
        Ok(Response::new(ReadJobsResponse { jobs }))
    }

    async fn pause_groups(
        &self,
        request: Request<proto::PauseGroupsRequest>,
    ) -> Result<Response<proto::PauseGroupsResponse>, Status> {
        let gateway = self.gateway()?;
        Ok(Response::new(
            gateway.pause_groups(request.into_inner()).await,
        ))
    }

    async fn resume_groups(
        &self,
        request: Request<proto::ResumeGroupsRequest>,
    ) -> Result<Response<proto::ResumeGroupsResponse>, Status> {
        let gateway = self.gateway()?;
        Ok(Response::new(
            gateway.resume_groups(request.into_inner()).await,
        ))
    }

    async fn list_chunks(
        &self,
        request: Request<proto::ChunksRequest>,
    ) -> Result<Response<proto::ListChunksResponse>, Status> {
        let snapshots = &self.gateway()?.snapshots;
        Ok(Response::new(
            snapshots.list_chunks(request.into_inner()).await,
        ))
    }

    async fn read_chunk(
        &self,
        request: Request<proto::ChunksRequest>,
    ) -> Result<Response<proto::ReadChunkResponse>, Status> {
        let snapshots = &self.gateway()?.snapshots;
        Ok(Response::new(
            snapshots.read_chunk(request.into_inner()).await,
        ))
    }

    async fn release_snapshot(
        &self,
        request: Request<proto::ReleaseSnapshotRequest>,
    ) -> Result<Response<proto::ReleaseSnapshotResponse>, Status> {
        self.gateway()?
            .snapshots
            .release(&request.get_ref().snapshot);
        Ok(Response::new(proto::ReleaseSnapshotResponse {}))
    }

    async fn read_refusals(
        &self,
        _request: Request<ReadRefusalsRequest>,
    ) -> Result<Response<ReadRefusalsResponse>, Status> {
        let denials = self.gateway()?.activity.denials.read().into_iter();
        Ok(Response::new(ReadRefusalsResponse {
            denials: denials.map(denials::message).collect(),
        }))
    }
}

fn partition_of(partition: Option<queue::Partition>) -> Result<PartitionId, Status> {
    let partition = partition.ok_or(malformed("partition"))?;
    PartitionId::try_from(&partition).map_err(|_| malformed("partition"))
}

fn malformed(field: &'static str) -> Status {
    Status::invalid_argument(format!("malformed {field}"))
}
