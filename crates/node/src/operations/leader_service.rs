//! Handles RPCs from the gateways of other nodes, and passes those for operators on to [`Management`].

use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use futures::stream::BoxStream;
use prost::Message;
use squorum_consensus::RaftTransport;
use squorum_peer::{MESSAGE_BYTES_MAX, Services, caller};
use squorum_proto::gateway::gateway_server::{Gateway as GatewayRpc, GatewayServer};
use squorum_proto::gateway::{
    ConfirmMetaRequest, ConfirmMetaResponse, CountRequest, CountResponse, ProposeMetaRequest,
    ProposeMetaResponse, SubmitRequest, SubmitResponse, confirm_meta_response, count_response,
    propose_meta_response,
};
use squorum_proto::{decode_shard, gateway as proto, meta, queue};
use squorum_types::PartitionId;
use tokio::time::Instant;
use tonic::{Request, Response, Status, Streaming};

use super::{Gateway, WeakGateway};
use crate::proposals::leader::convert::{self, not_leader_message};
use crate::proposals::{MetaHandle, SubmitError};
use crate::shards::{Replica, report_leader, serve_mirror};

/// Timeout for RPCs that do not specify their own deadline.
pub const RPC_TIMEOUT: Duration = Duration::from_secs(2);

/// The server for the `Gateway` service that is defined in `gateway.proto`. It runs on the peer
/// port.
pub struct LeaderService {
    pub started: WeakGateway,
    pub starting_meta: StartingMeta,
    pub management: Arc<dyn Management>,
}

/// Provides access to the metadata group while the node is still starting.
///
/// In a new cluster, the node that is elected leader of the metadata group may be unable to build
/// the bootstrap command itself. In that case another node sends it the command. The leader has to
/// accept the command even though it has not created its gateway yet.
pub type StartingMeta = Arc<OnceLock<Weak<MetaHandle>>>;

type MirrorStream = BoxStream<'static, Result<proto::MirrorUpdate, Status>>;

impl LeaderService {
    /// Adds this service and the Raft service to `services`. Their generic code is instantiated here,
    /// so that it is optimized.
    #[inline(never)]
    pub fn add_to(self, services: Services, raft: &RaftTransport) -> Services {
        let server = GatewayServer::new(self)
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX);
        services.for_members(raft.service()).for_members(server)
    }

    fn gateway(&self) -> Result<Arc<Gateway>, Status> {
        let gateway = self.started.get();
        gateway.ok_or_else(|| Status::unavailable("the node is still starting"))
    }

    fn replica(&self, shard: u32) -> Result<Arc<Replica>, Status> {
        let shard = decode_shard(shard).map_err(|_| malformed("shard"))?;
        let replica = self.gateway()?.node.shards.replica(shard);
        replica.ok_or_else(|| Status::unavailable("the node has no replica of the shard"))
    }

    async fn serve_submit(
        &self,
        request: Request<SubmitRequest>,
    ) -> Result<Response<SubmitResponse>, Status> {
        let batch = request.into_inner();
        let shard = convert::checked_shard(&batch).map_err(malformed)?;
        let gateway = self.gateway()?;
        if batch.after_transfers {
            gateway.transferred(shard).await;
        }
        let outcomes = match gateway.node.shards.replica(shard) {
            Some(replica) if replica.is_leader() => replica.proposer.submit(batch).await,
            replica => {
                let leader = replica.and_then(|it| it.group.leadership().leader);
                Err(SubmitError::NotLeader { leader })
            }
        };
        Ok(Response::new(convert::submit_response(outcomes)))
    }

    async fn serve_find_leader(
        &self,
        request: Request<proto::FindLeaderRequest>,
    ) -> Result<Response<proto::ShardLeader>, Status> {
        let request = request.into_inner();
        let replica = self.replica(request.shard)?;
        Ok(Response::new(report_leader(&replica, request).await))
    }

    async fn serve_watch_mirror(
        &self,
        request: Request<Streaming<proto::MirrorRequest>>,
    ) -> Result<Response<MirrorStream>, Status> {
        let mut requests = request.into_inner();
        let first = tokio::time::timeout(RPC_TIMEOUT, requests.message()).await;
        let first = first.unwrap_or(Ok(None))?.ok_or(malformed("stream"))?;
        let replica = self.replica(first.shard)?;
        Ok(Response::new(serve_mirror(replica, first, requests)))
    }

    async fn serve_count(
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

    async fn serve_read_names(
        &self,
        request: Request<proto::ReadNamesRequest>,
    ) -> Result<Response<proto::ReadNamesResponse>, Status> {
        use proto::read_names_response::Result::{Names, NotLeader};
        let (request, gateway) = (request.into_inner(), self.gateway()?);
        let (partition, deadline) = (
            partition_of(request.partition)?,
            Instant::now() + RPC_TIMEOUT,
        );
        let names = gateway
            .read_names_locally(partition, request, deadline)
            .await;
        let result = Some(names.map_or_else(|it| NotLeader(not_leader_message(it)), Names));
        Ok(Response::new(proto::ReadNamesResponse { result }))
    }

    async fn serve_propose_meta(
        &self,
        request: Request<ProposeMetaRequest>,
    ) -> Result<Response<ProposeMetaResponse>, Status> {
        let command = meta::Command::decode(request.into_inner().command);
        let command = command.map_err(|_| malformed("command"))?;
        let proposed = match self.starting_meta.get().and_then(Weak::upgrade) {
            Some(meta) => meta.propose_locally(command).await,
            None => self.gateway()?.node.meta.propose_locally(command).await,
        };
        let result = match proposed {
            Ok(index) => propose_meta_response::Result::LogIndex(index),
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

    async fn serve_confirm_meta(
        &self,
        request: Request<ConfirmMetaRequest>,
    ) -> Result<Response<ConfirmMetaResponse>, Status> {
        let deadline = Instant::now() + RPC_TIMEOUT;
        let request = request.into_inner();
        let result = match self
            .gateway()?
            .node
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

    async fn serve_read_replicas(
        &self,
        request: Request<proto::ReadReplicasRequest>,
    ) -> Result<Response<proto::ReadReplicasResponse>, Status> {
        let (request, gateway) = (request.into_inner(), self.gateway()?);
        Ok(Response::new(gateway.read_local_replicas(request).await))
    }

    async fn serve_fetch_bodies(
        &self,
        request: Request<proto::FetchBodiesRequest>,
    ) -> Result<Response<proto::FetchBodiesResponse>, Status> {
        let request = request.into_inner();
        let shard = decode_shard(request.shard).map_err(|_| malformed("shard"))?;
        let response = self.gateway()?.read_bodies(shard, request.bodies).await;
        let response = response.map_err(|error| Status::unavailable(error.to_string()))?;
        Ok(Response::new(response))
    }

    async fn serve_offer_replica(
        &self,
        request: Request<proto::OfferReplicaRequest>,
    ) -> Result<Response<proto::OfferReplicaResponse>, Status> {
        let source = caller(&request).ok_or(malformed("caller"))?;
        let shard = decode_shard(request.get_ref().shard).map_err(|_| malformed("shard"))?;
        let is_done = self.gateway()?.accept_offer(source, shard).await;
        let is_done = is_done.map_err(|error| Status::unavailable(error.to_string()))?;
        Ok(Response::new(proto::OfferReplicaResponse { is_done }))
    }
}

/// Implements the gRPC service by listing the method that serves each RPC.
macro_rules! route {
    (
        node { $($rpc:ident($request:ty) -> $response:ty => $method:ident;)* }
        management { $($managed:ident($managed_request:ident) -> $managed_response:ident;)* }
    ) => {
        /// The services for operators that are built on top of a node.
        ///
        /// Their RPCs belong to the same gRPC service as the node's own, so the node passes them on.
        #[tonic::async_trait]
        pub trait Management: Send + Sync {
            /// Forgets which queue each ID belongs to. The node calls this after a restore, before it
            /// serves requests again.
            async fn forget_queues(&self);

            $(async fn $managed(
                &self,
                request: Request<proto::$managed_request>,
            ) -> Result<Response<proto::$managed_response>, Status>;)*
        }

        #[tonic::async_trait]
        impl GatewayRpc for LeaderService {
            type WatchMirrorStream = MirrorStream;

            $(async fn $rpc(&self, request: Request<$request>) -> Result<Response<$response>, Status> {
                self.$method(request).await
            })*

            $(async fn $managed(
                &self,
                request: Request<proto::$managed_request>,
            ) -> Result<Response<proto::$managed_response>, Status> {
                self.management.$managed(request).await
            })*
        }
    };
}

route! {
    node {
        submit(SubmitRequest) -> SubmitResponse => serve_submit;
        find_leader(proto::FindLeaderRequest) -> proto::ShardLeader => serve_find_leader;
        watch_mirror(Streaming<proto::MirrorRequest>) -> MirrorStream => serve_watch_mirror;
        count(CountRequest) -> CountResponse => serve_count;
        read_names(proto::ReadNamesRequest) -> proto::ReadNamesResponse => serve_read_names;
        propose_meta(ProposeMetaRequest) -> ProposeMetaResponse => serve_propose_meta;
        confirm_meta(ConfirmMetaRequest) -> ConfirmMetaResponse => serve_confirm_meta;
        read_replicas(proto::ReadReplicasRequest) -> proto::ReadReplicasResponse => serve_read_replicas;
        fetch_bodies(proto::FetchBodiesRequest) -> proto::FetchBodiesResponse => serve_fetch_bodies;
        offer_replica(proto::OfferReplicaRequest) -> proto::OfferReplicaResponse => serve_offer_replica;
    }
    management {
        inspect_survivor(InspectSurvivorRequest) -> SurvivorState;
        peek(PeekRequest) -> PeekResponse;
        list_groups(ListGroupsRequest) -> ListGroupsResponse;
        read_sources(ReadSourcesRequest) -> ReadSourcesResponse;
        read_traffic(ReadTrafficRequest) -> ReadTrafficResponse;
        read_history(ReadHistoryRequest) -> ReadHistoryResponse;
        read_overview(ReadOverviewRequest) -> ReadOverviewResponse;
        read_series(ReadSeriesRequest) -> ReadSeriesResponse;
        read_jobs(ReadJobsRequest) -> ReadJobsResponse;
        pause_groups(PauseGroupsRequest) -> PauseGroupsResponse;
        resume_groups(ResumeGroupsRequest) -> ResumeGroupsResponse;
        list_chunks(ChunksRequest) -> ListChunksResponse;
        read_chunk(ChunksRequest) -> ReadChunkResponse;
        release_snapshot(ReleaseSnapshotRequest) -> ReleaseSnapshotResponse;
        read_refusals(ReadRefusalsRequest) -> ReadRefusalsResponse;
        read_damage(ReadDamageRequest) -> ReadDamageResponse;
    }
}

pub fn partition_of(partition: Option<queue::Partition>) -> Result<PartitionId, Status> {
    let partition = partition.ok_or(malformed("partition"))?;
    PartitionId::try_from(&partition).map_err(|_| malformed("partition"))
}

pub fn malformed(field: &'static str) -> Status {
    Status::invalid_argument(format!("malformed {field}"))
}
