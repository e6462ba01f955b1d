//! Handles the RPCs that the management services of other nodes send to this one.

use std::sync::{Arc, OnceLock, Weak};

use squorum_node::Management;
use squorum_node::operations::{RPC_TIMEOUT, TOO_MANY_PEEKS, malformed, partition_of};
use squorum_node::proposals::leader::convert::not_leader_message;
use squorum_node::proposals::leader::peek;
use squorum_proto::gateway::{
    PeekRequest, PeekResponse, ReadJobsRequest, ReadJobsResponse, ReadRefusalsRequest,
    ReadRefusalsResponse, ReadTrafficRequest, ReadTrafficResponse, list_groups_response,
    peek_response, read_sources_response,
};
use squorum_proto::{decode_shard, gateway as proto};
use squorum_queue::SELECTED_MESSAGES_MAX;
use tokio::time::Instant;
use tonic::{Request, Response, Status};

use crate::ManagedNode;
use crate::inspection::denials;

#[derive(Debug, Default)]
pub(crate) struct ManagementService {
    /// The node serves RPCs before it has started, and it owns this service.
    pub(crate) node: OnceLock<Weak<ManagedNode>>,
}

impl ManagementService {
    fn node(&self) -> Result<Arc<ManagedNode>, Status> {
        let node = self.node.get().and_then(Weak::upgrade);
        node.ok_or_else(|| Status::unavailable("the node is still starting"))
    }
}

#[tonic::async_trait]
impl Management for ManagementService {
    async fn forget_queues(&self) {
        if let Ok(node) = self.node() {
            node.monitor.forget_queues().await;
        }
    }

    async fn inspect_survivor(
        &self,
        request: Request<proto::InspectSurvivorRequest>,
    ) -> Result<Response<proto::SurvivorState>, Status> {
        let shard = decode_shard(request.into_inner().shard).map_err(|_| malformed("shard"))?;
        let state = self.node()?.administration.inspect_survivor(shard);
        state
            .map(Response::new)
            .map_err(|error| Status::unavailable(error.to_string()))
    }

    async fn peek(&self, request: Request<PeekRequest>) -> Result<Response<PeekResponse>, Status> {
        let query = peek::decode_request(&request.into_inner()).map_err(malformed)?;
        let deadline = Instant::now() + RPC_TIMEOUT;
        let result = match self.node()?.inspector.peek_locally(&query, deadline).await {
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
        let (request, node) = (request.into_inner(), self.node()?);
        let (partition, deadline) = (
            partition_of(request.partition)?,
            Instant::now() + RPC_TIMEOUT,
        );
        let result = match node
            .inspector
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
        let (request, node) = (request.into_inner(), self.node()?);
        if request.seqs.len() > SELECTED_MESSAGES_MAX {
            return Err(malformed("sequence numbers"));
        }
        let (partition, deadline) = (
            partition_of(request.partition)?,
            Instant::now() + RPC_TIMEOUT,
        );
        let result = match node
            .inspector
            .read_sources_locally(partition, request.seqs, deadline)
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

    async fn read_traffic(
        &self,
        request: Request<ReadTrafficRequest>,
    ) -> Result<Response<ReadTrafficResponse>, Status> {
        let report = self.node()?.monitor.local_report(request.get_ref());
        Ok(Response::new(report.into()))
    }

    async fn read_history(
        &self,
        request: Request<proto::ReadHistoryRequest>,
    ) -> Result<Response<proto::ReadHistoryResponse>, Status> {
        let page = self.node()?.monitor.history_page(request.get_ref());
        Ok(Response::new(page))
    }

    async fn read_overview(
        &self,
        request: Request<proto::ReadOverviewRequest>,
    ) -> Result<Response<proto::ReadOverviewResponse>, Status> {
        let (request, node) = (request.into_inner(), self.node()?);
        node.monitor
            .serve_overview(request)
            .await
            .map(Response::new)
    }

    async fn read_series(
        &self,
        request: Request<proto::ReadSeriesRequest>,
    ) -> Result<Response<proto::ReadSeriesResponse>, Status> {
        let (request, node) = (request.into_inner(), self.node()?);
        node.monitor.serve_series(&request).map(Response::new)
    }

    async fn read_jobs(
        &self,
        request: Request<ReadJobsRequest>,
    ) -> Result<Response<ReadJobsResponse>, Status> {
        let jobs = self.node()?.inspector.local_jobs(request.get_ref());
        Ok(Response::new(ReadJobsResponse { jobs }))
    }

    async fn pause_groups(
        &self,
        request: Request<proto::PauseGroupsRequest>,
    ) -> Result<Response<proto::PauseGroupsResponse>, Status> {
        let node = self.node()?;
        Ok(Response::new(
            node.backups.pause_groups(request.into_inner()).await,
        ))
    }

    async fn resume_groups(
        &self,
        request: Request<proto::ResumeGroupsRequest>,
    ) -> Result<Response<proto::ResumeGroupsResponse>, Status> {
        let node = self.node()?;
        Ok(Response::new(
            node.backups.resume_groups(request.into_inner()).await,
        ))
    }

    async fn list_chunks(
        &self,
        request: Request<proto::ChunksRequest>,
    ) -> Result<Response<proto::ListChunksResponse>, Status> {
        let node = self.node()?;
        let page = node
            .backups
            .snapshots
            .list_chunks(&node, request.into_inner());
        Ok(Response::new(page.await))
    }

    async fn read_chunk(
        &self,
        request: Request<proto::ChunksRequest>,
    ) -> Result<Response<proto::ReadChunkResponse>, Status> {
        let snapshots = &self.node()?.backups.snapshots;
        Ok(Response::new(
            snapshots.read_chunk(request.into_inner()).await,
        ))
    }

    async fn release_snapshot(
        &self,
        request: Request<proto::ReleaseSnapshotRequest>,
    ) -> Result<Response<proto::ReleaseSnapshotResponse>, Status> {
        self.node()?
            .backups
            .snapshots
            .release(&request.get_ref().snapshot);
        Ok(Response::new(proto::ReleaseSnapshotResponse {}))
    }

    async fn read_damage(
        &self,
        _request: Request<proto::ReadDamageRequest>,
    ) -> Result<Response<proto::ReadDamageResponse>, Status> {
        let report = Some(self.node()?.administration.local_scrub_report());
        Ok(Response::new(proto::ReadDamageResponse { report }))
    }

    async fn read_refusals(
        &self,
        _request: Request<ReadRefusalsRequest>,
    ) -> Result<Response<ReadRefusalsResponse>, Status> {
        let denials = self.node()?.denials.read().into_iter();
        Ok(Response::new(ReadRefusalsResponse {
            denials: denials.map(denials::message).collect(),
        }))
    }
}
