use std::collections::BTreeSet;

use crate::NodeId;

/// The voters and learners of a Raft group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupMembership {
    /// The nodes that vote. During a joint configuration, this set includes both the old and the
    /// new voters.
    pub voters: BTreeSet<NodeId>,
    /// The nodes that replicate the log but do not vote.
    pub learners: BTreeSet<NodeId>,
    /// Whether the group is in a joint configuration, partway through a membership change.
    pub is_joint: bool,
}
