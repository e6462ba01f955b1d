//! Response headers that identify the responding node.
//!
//! A proxy, a service mesh or an unrelated service may also respond at a peer's address. These
//! headers let the caller distinguish such responses from the peer's own.

use http::{HeaderMap, HeaderName, HeaderValue};
use squorum_types::NodeId;
use tonic::Status;

use crate::incarnation::Incarnation;

/// Header with the ID of the responding node.
const NODE: HeaderName = HeaderName::from_static("squorum-node");
/// Header with the incarnation of the responding node.
const INCARNATION: HeaderName = HeaderName::from_static("squorum-start");
/// Header that tells a caller that it has been removed from the cluster. The value is the caller's
/// node ID.
const REMOVED: HeaderName = HeaderName::from_static("squorum-removed");

/// Adds the headers that identify `node` as the sender of a response.
pub(crate) fn add_identity(
    headers: &mut HeaderMap,
    node: NodeId,
    incarnation: Option<Incarnation>,
) {
    headers.insert(NODE, value(node));
    if let Some(incarnation) = incarnation {
        let incarnation = HeaderValue::from_str(&incarnation.to_string());
        headers.insert(
            INCARNATION,
            incarnation.expect("an incarnation is a valid header value"),
        );
    }
}

/// Returns the incarnation of the responding node.
pub(crate) fn incarnation(headers: &HeaderMap) -> Option<Incarnation> {
    headers.get(INCARNATION)?.to_str().ok()?.parse().ok()
}

/// Returns `true` if `status` came from a node, as opposed to a proxy or tonic itself.
pub(crate) fn is_from_peer(status: &Status) -> bool {
    status.metadata().contains_key(NODE.as_str())
}

/// Returns the status that informs a former member that it was removed from the cluster.
pub(crate) fn removal(node: NodeId) -> Status {
    let mut status = Status::permission_denied(format!("node {node} was removed from the cluster"));
    let headers = status.metadata_mut().as_mut();
    headers.insert(REMOVED, value(node));
    status
}

/// If `status` reports that a node was removed from the cluster, returns that node's ID.
pub(crate) fn removed(status: &Status) -> Option<NodeId> {
    let node = status.metadata().get(REMOVED.as_str())?.to_str().ok()?;
    u64::from_str_radix(node, 16).ok().map(NodeId)
}

fn value(node: NodeId) -> HeaderValue {
    HeaderValue::from_str(&node.to_string()).expect("a node ID is a valid header value")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_removal_status_from_a_member_is_recognized() {
        let node = NodeId(7);
        assert_eq!(removed(&removal(node)), Some(node));
        let from_proxy = Status::permission_denied(removal(node).message());
        assert_eq!(removed(&from_proxy), None);
    }
}
