//! Records the requests of each node's clients, and the health that the nodes report.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_management::StopAnswer;
use squorum_types::{GroupId, NodeId};

use crate::history::Tag;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Operation {
    Authorize,
    Send,
    Receive,
    Delete,
    Publish,
    /// A short poll of an empty queue that has a partition on every shard.
    EmptyPoll,
    /// A linearizable read of the metadata.
    Confirm,
    /// A write to the metadata. Unlike a read, it needs a leader that has its lease.
    Tag,
}

#[derive(Clone, Debug)]
pub(super) struct Request {
    pub(super) node: usize,
    pub(super) operation: Operation,
    pub(super) began_ms: u64,
    pub(super) ended_ms: u64,
    pub(super) error: Option<String>,
}

/// A node's status at one moment.
#[derive(Clone, Debug)]
pub(super) struct Health {
    pub(super) node: usize,
    pub(super) at_ms: u64,
    pub(super) is_healthy: bool,
    pub(super) is_ready: bool,
    pub(super) is_impaired: bool,
    /// The codes of the findings.
    pub(super) findings: Vec<String>,
}

/// The ways in which a message travels without a client that waits for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Path {
    DeadLetter,
    TopicCopy,
    FunctionCall,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Leader {
    pub(super) node: NodeId,
    /// The time at which any node first knew of this leader.
    pub(super) known_ms: u64,
}

pub(super) type Recorder = Arc<Mutex<Record>>;

#[derive(Debug, Default)]
pub(super) struct Record {
    /// The nodes whose clients are running.
    pub(super) serving: BTreeSet<usize>,
    pub(super) requests: Vec<Request>,
    pub(super) health: Vec<Health>,
    /// The time at which each message was acknowledged.
    pub(super) sent: BTreeMap<(Path, Tag), u64>,
    pub(super) arrived: BTreeMap<Tag, u64>,
    /// The receive count with which each message first reached the function.
    pub(super) receive_counts: BTreeMap<Tag, u64>,
    /// The leader of each term.
    pub(super) leaders: BTreeMap<(GroupId, u64), Leader>,
    /// The nodes that should ask whether they may stop.
    pub(super) asking: BTreeSet<usize>,
    /// The latest answer to each node. After a final answer, the node has transferred its leaderships.
    pub(super) answers: BTreeMap<usize, StopAnswer>,
    pub(super) last_tag: u64,
}

impl Record {
    pub(super) fn leader(&self, group: GroupId) -> Option<NodeId> {
        let mut terms = self.leaders.range((group, 0)..=(group, u64::MAX));
        terms.next_back().map(|(_, leader)| leader.node)
    }

    /// Returns each change of a group's leader with its time.
    pub(super) fn leader_changes(&self) -> impl Iterator<Item = (GroupId, u64)> {
        let pairs = self.leaders.iter().zip(self.leaders.iter().skip(1));
        let changes = pairs.filter(|((a, old), (b, new))| a.0 == b.0 && old.node != new.node);
        changes.map(|(_, ((group, _), leader))| (*group, leader.known_ms))
    }

    pub(super) fn health_of(&self, node: usize) -> impl DoubleEndedIterator<Item = &Health> {
        self.health.iter().filter(move |it| it.node == node)
    }
}
