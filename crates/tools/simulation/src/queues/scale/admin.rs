//! The requests that the operator sends to a node. This module takes the place of the admin API.

use std::sync::Arc;

use squorum_management::FewerReplicas::Allowed;
use squorum_management::ManagedNode;
use squorum_meta::ReplicationFactor;
use squorum_meta::command::PlacementChange;
use squorum_types::NodeId;
use tokio::sync::oneshot;

use crate::endpoint::respond;

#[derive(Clone, Debug)]
pub(super) enum AdminRequest {
    SetReplicationFactor(ReplicationFactor),
    Add(NodeId),
    Drain(NodeId),
    Remove(NodeId),
    Change(PlacementChange),
}

#[derive(Debug)]
pub(super) struct AdminCall {
    pub(super) request: AdminRequest,
    pub(super) respond: oneshot::Sender<Result<(), String>>,
}

pub(super) async fn serve(node: Arc<ManagedNode>, call: AdminCall) {
    let work = async {
        match call.request {
            AdminRequest::SetReplicationFactor(it) => {
                text(node.administration.set_replication_factor(it).await)
            }
            AdminRequest::Add(id) => text(node.administration.add_node(id).await),
            AdminRequest::Drain(id) => text(node.administration.drain_node(id, Allowed).await),
            AdminRequest::Remove(id) => text(node.administration.remove_node(id, Allowed).await),
            AdminRequest::Change(change) => text(node.force_placement(change).await),
        }
    };
    respond(call.respond, work).await;
}

fn text<T>(result: Result<T, impl ToString>) -> Result<(), String> {
    result.map(drop).map_err(|error| error.to_string())
}
