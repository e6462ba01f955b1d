//! What a node says of itself with every answer, so that nobody else's word is taken for its own: a proxy, a
//! mesh or another service at its address answers too.

use http::{HeaderMap, HeaderName, HeaderValue};
use squorum_types::NodeId;
use tonic::{Code, Status};

use crate::start::Incarnation;

/// The node that answers.
const NODE: HeaderName = HeaderName::from_static("squorum-node");
/// The start of that node that answers.
const START: HeaderName = HeaderName::from_static("squorum-start");
/// The caller that is not served, because it was removed from the cluster.
const REMOVED: HeaderName = HeaderName::from_static("squorum-removed");

/// Marks an answer as given by `node`.
pub(crate) fn sign(headers: &mut HeaderMap, node: NodeId, start: Option<Incarnation>) {
    headers.insert(NODE, value(node));
    if let Some(start) = start {
        let start = HeaderValue::from_str(&start.to_string());
        headers.insert(START, start.expect("digits and a separator"));
    }
}

/// Which start answers. The first release does not say it.
pub(crate) fn start(headers: &HeaderMap) -> Option<Incarnation> {
    headers.get(START)?.to_str().ok()?.parse().ok()
}

/// Whether a node gave this status, and not a proxy in front of it or tonic itself.
pub(crate) fn is_signed(status: &Status) -> bool {
    status.metadata().contains_key(NODE.as_str())
}

/// The answer to a former member: it was removed from the cluster.
pub(crate) fn removal(node: NodeId) -> Status {
    let mut status = Status::permission_denied(removal_message(node));
    let headers = status.metadata_mut().as_mut();
    headers.insert(REMOVED, value(node));
    status
}

/// Who was removed, if a member says so. Members of the first release say it in words alone.
pub(crate) fn removed(status: &Status) -> Option<NodeId> {
    if let Some(node) = status.metadata().get(REMOVED.as_str()) {
        return parse(node.to_str().ok()?);
    }
    let words = status.message().strip_prefix("node ")?;
    let node = parse(words.split(' ').next()?)?;
    let is_removal =
        status.code() == Code::PermissionDenied && status.message() == removal_message(node);
    is_removal.then_some(node)
}

fn removal_message(node: NodeId) -> String {
    format!("node {node} was removed from the cluster")
}

fn value(node: NodeId) -> HeaderValue {
    HeaderValue::from_str(&node.to_string()).expect("a node's id is digits")
}

fn parse(text: &str) -> Option<NodeId> {
    u64::from_str_radix(text, 16).ok().map(NodeId)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_member_tells_who_was_removed() {
        let node = NodeId(7);
        assert_eq!(removed(&removal(node)), Some(node));
        let first_release =
            Status::permission_denied("node 0000000000000007 was removed from the cluster");
        assert_eq!(removed(&first_release), Some(node));
        for message in [
            "RBAC: access denied",
            "",
            "node ",
            "node 7 was removed from the cluster",
        ] {
            assert_eq!(
                removed(&Status::permission_denied(message)),
                None,
                "{message}"
            );
        }
    }
}
