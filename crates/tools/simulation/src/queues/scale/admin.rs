//! The requests that the operator sends to a node. This module takes the place of the admin API.

use squorum_management::FewerReplicas::Allowed;
use squorum_meta::ReplicationFactor;
use squorum_meta::command::PlacementChange;
use squorum_types::NodeId;

use crate::client::request::Request;

#[derive(Clone, Debug)]
pub(super) enum AdminRequest {
    SetReplicationFactor(ReplicationFactor),
    Add(NodeId),
    Drain(NodeId),
    Remove(NodeId),
    Change(PlacementChange),
}

impl AdminRequest {
    pub(super) fn into_request(self) -> Request<Result<(), String>> {
        Request::new(async move |node| {
            let administration = &node.administration;
            match self {
                Self::SetReplicationFactor(it) => {
                    text(administration.set_replication_factor(it).await)
                }
                Self::Add(id) => text(administration.add_node(id).await),
                Self::Drain(id) => text(administration.drain_node(id, Allowed).await),
                Self::Remove(id) => text(administration.remove_node(id, Allowed).await),
                Self::Change(change) => text(node.force_placement(change).await),
            }
        })
    }
}

fn text<T>(result: Result<T, impl ToString>) -> Result<(), String> {
    result.map(drop).map_err(|error| error.to_string())
}
