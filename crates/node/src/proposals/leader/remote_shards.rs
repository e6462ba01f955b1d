//! The RPCs that a gateway uses for shards of which it has no replica.

use futures::Stream;
use squorum_proto::gateway::{
    FindLeaderRequest, InspectSurvivorRequest, MirrorRequest, MirrorUpdate, ShardLeader,
    SurvivorState,
};
use squorum_types::NodeId;
use tokio::time::Instant;
use tonic::Streaming;

use super::{Client, LeaderClient};
use crate::proposals::SubmitError;

impl LeaderClient {
    pub(crate) async fn find_leader(
        &self,
        replica: NodeId,
        request: FindLeaderRequest,
        deadline: Instant,
    ) -> Result<ShardLeader, SubmitError> {
        let rpc = |mut client: Client| async move { client.find_leader(request).await };
        self.send_rpc(replica, deadline, rpc).await
    }

    pub async fn inspect_survivor(
        &self,
        node: NodeId,
        request: InspectSurvivorRequest,
        deadline: Instant,
    ) -> Result<SurvivorState, SubmitError> {
        let rpc = |mut client: Client| async move { client.inspect_survivor(request).await };
        self.send_rpc(node, deadline, rpc).await
    }

    /// Opens the stream of a mirror. The deadline applies only to opening it.
    pub(crate) async fn watch_mirror(
        &self,
        leader: NodeId,
        requests: impl Stream<Item = MirrorRequest> + Send + 'static,
        deadline: Instant,
    ) -> Result<Streaming<MirrorUpdate>, SubmitError> {
        let rpc = |mut client: Client| async move { client.watch_mirror(requests).await };
        self.send_rpc(leader, deadline, rpc).await
    }
}
