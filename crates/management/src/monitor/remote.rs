//! Gets the overview and the history from a recorder, and serves them to the other nodes.
//!
//! Building an overview involves every member. If every member built its own, the traffic would grow
//! with the square of their number. Only the nodes in the placement of the metadata group are
//! therefore *recorders*, and the other nodes ask one of them when a client is waiting.

use std::sync::Arc;
use std::time::Duration;

use squorum_meta::ClusterMembership;
use squorum_node::proposals::Client;
use squorum_peer::Lane;
use squorum_proto::gateway::{
    ReadOverviewRequest, ReadOverviewResponse, ReadSeriesRequest, ReadSeriesResponse,
};
use squorum_types::{GroupId, NodeId, QueueId};
use tokio::time::Instant;
use tonic::{Response, Status};

use super::{Freshness, Monitor, Series, wire};

/// Timeout for one recorder's response. It covers one unresponsive node on the recorder's side.
const TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of recorders that one request asks.
const ATTEMPTS_MAX: usize = 2;
/// Maximum number of series in a response, which keeps it below 4 MiB.
const SERIES_MAX: usize = 250;
/// The queue ID that stands for all queues together.
const ALL_QUEUES: u64 = 0;

/// Returns the recorders in the order in which `node` asks them. The first choices of the members
/// are spread evenly.
fn recorders(membership: &ClusterMembership, node: NodeId) -> Vec<NodeId> {
    let mut recorders = Vec::from_iter(membership.voters(GroupId::META));
    let position = membership.members.iter().position(|it| it.node == node);
    let first = position.unwrap_or(0) % recorders.len().max(1);
    recorders.rotate_left(first);
    recorders
}

impl Monitor {
    pub(super) fn is_recorder(&self) -> bool {
        let membership = self.node.membership.get();
        let meta = membership.placement.group(GroupId::META);
        meta.is_some_and(|it| it.replicas.contains(&self.node.view.node()))
    }

    /// Returns `None` if no recorder responded.
    pub(super) async fn fetch_overview(
        &self,
        freshness: Freshness,
    ) -> Option<ReadOverviewResponse> {
        let allows_recent = freshness == Freshness::Recent;
        let request = ReadOverviewRequest { allows_recent };
        self.ask_recorder(|mut client| async move { client.read_overview(request).await })
            .await
    }

    pub(crate) async fn serve_overview(
        self: &Arc<Self>,
        request: ReadOverviewRequest,
    ) -> Result<ReadOverviewResponse, Status> {
        self.check_recorder()?;
        let freshness = match request.allows_recent {
            true => Freshness::Recent,
            false => Freshness::Current,
        };
        let overview = self.queues(freshness).await;
        let overview = overview.map_err(|error| Status::unavailable(error.to_string()))?;
        let encoded = tokio::task::spawn_blocking(move || wire::encode_overview(&overview));
        encoded
            .await
            .map_err(|error| Status::internal(error.to_string()))
    }

    /// Returns the recorded history of each of `queues`, where `None` stands for all queues
    /// together. The series are empty if no recorder responded.
    pub async fn history(&self, queues: &[Option<QueueId>]) -> Vec<Series> {
        let mut all = Vec::new();
        if !self.is_recorder() {
            for page in queues.chunks(SERIES_MAX) {
                let ids = page.iter().map(|queue| queue.map_or(ALL_QUEUES, |it| it.0));
                let request = ReadSeriesRequest {
                    queues: ids.collect(),
                };
                let response = self.ask_recorder(|mut client| {
                    let request = request.clone();
                    async move { client.read_series(request).await }
                });
                match response.await.filter(|it| it.series.len() == page.len()) {
                    Some(response) => all.extend(response.series.iter().map(Series::from_proto)),
                    None => break,
                }
            }
        }
        let remaining = queues[all.len()..].iter();
        all.extend(remaining.map(|queue| self.history.lock().series(*queue)));
        all
    }

    pub(crate) fn serve_series(
        &self,
        request: &ReadSeriesRequest,
    ) -> Result<ReadSeriesResponse, Status> {
        self.check_recorder()?;
        let series = request.queues.iter().take(SERIES_MAX).map(|id| {
            let queue = (*id != ALL_QUEUES).then_some(QueueId(*id));
            self.history.lock().series(queue).to_proto()
        });
        Ok(ReadSeriesResponse {
            series: series.collect(),
        })
    }

    fn check_recorder(&self) -> Result<(), Status> {
        match self.is_recorder() {
            true => Ok(()),
            false => Err(Status::failed_precondition(
                "this node does not record the queues",
            )),
        }
    }

    async fn ask_recorder<T, F>(&self, rpc: impl Fn(Client) -> F) -> Option<T>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        let (view, leaders) = (&self.node.view, &self.node.leaders);
        let mut recorders = recorders(&self.node.membership.get(), view.node());
        recorders.retain(|node| view.is_alive(*node));
        for node in recorders.into_iter().take(ATTEMPTS_MAX) {
            let response = leaders.send_on(Lane::Snapshot, node, Instant::now() + TIMEOUT, &rpc);
            if let Ok(response) = response.await {
                return Some(response);
            }
        }
        None
    }
}
