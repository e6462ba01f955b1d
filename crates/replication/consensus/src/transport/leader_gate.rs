use squorum_log::LogId;
use squorum_types::{GroupId, NodeId};

/// Restricts which nodes this node follows and votes for.
///
/// Raft trusts every leader to have all committed entries, which is not true if a majority of the
/// members were restored from older copies. A refused RPC never reaches the group, and the sender
/// sees this node as unavailable. The methods are called for every RPC and must not block.
pub trait LeaderGate: Send + Sync + 'static {
    /// Returns `true` if `leader` may change this node's replica of `group`.
    fn may_follow(&self, group: GroupId, leader: NodeId) -> bool;

    /// Returns `true` if this node may vote for `candidate`, whose log ends with `last`.
    fn may_elect(&self, group: GroupId, candidate: NodeId, last: Option<LogId>) -> bool;
}
