//! The guarantees that the simulation checks.

use std::fmt;

use clap::ValueEnum;

/// A guarantee that the simulation checks. Reports identify a violation by the name of its rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Rule {
    /// A message that was acknowledged or received exists until it is deleted
    Lost,
    /// A message is never delivered if it was not sent or if its send was rejected
    Invented,
    /// A send creates only one message, even if it is repeated with the same deduplication ID
    Duplicated,
    /// A deleted message is never delivered again
    Returned,
    /// A message is not redelivered before its visibility timeout and its retry delay have expired,
    /// and a schedule does not run before its time
    Early,
    /// A receive that reached no client does not count toward dead-lettering, unless its node restarts
    Unseen,
    /// A queue keeps its `max-rate`, `max-in-flight` and `max-messages` across all partitions
    Limit,
    /// A paused queue delivers nothing
    Paused,
    /// Messages in a FIFO group are numbered and delivered in the order they were sent
    Order,
    /// A schedule enqueues, fails or skips each of its scheduled times once, and no other time
    Runs,
    /// A schedule does not run after it has been deleted, disabled or replaced
    Cancelled,
    /// A receive does not return an empty response while a message is available
    Hidden,
    /// Only a bounded number of receives overtake the oldest message of a queue
    Overtaken,
    /// A request takes one round trip at a leader, and two elsewhere
    Latency,
    /// Message counts reflect all acknowledged operations
    Miscounted,
    /// A function that is only unavailable causes no dead letters, unless its runner restarts
    Outage,
    /// Clients receive valid responses within the timeout
    Client,
    /// Every completed backup passes verification
    Backup,
    /// A restore is rejected only for a valid reason
    Restore,
    /// A message is delivered only by a queue that it was sent or moved to
    Misplaced,
    /// A receipt handle that was held during a backup deletes its message after the restore
    Handle,
    /// The time between a backup and its restore does not count toward a message's age
    Aged,
    /// A local read on the leader sees every entry that was acknowledged before the read began
    StaleLocalRead,
    /// A quorum read sees every entry that was acknowledged before the read began
    StaleQuorumRead,
    /// Replicas at the same log position have identical state
    Replicas,
    /// No term of a Raft group has two leaders
    Leaders,
    /// An undisturbed cluster settles on a placement that keeps the replication factor and the zone rule
    Placement,
    /// A shard accepts commands only from the minimum feature level, and leaves the first level only
    /// after every member has stored a higher one
    Level,
    /// A request does not fail unless there is a fault, even if replicas move
    Interrupted,
    /// Dead letters are not moved to a disk that has no room
    Overflow,
    /// Requests succeed despite the partial failure of one node or link, and after faults are healed,
    /// all messages are delivered and all replicas converge
    Liveness,
    /// The status reports failing requests and cut links, and blames no node that is like the others
    Honesty,
    /// Stopping the nodes that get permits stalls no group, and no node waits for a permit in vain
    Stopping,
    /// A body that has an intact copy is repaired, and every other damaged message is named
    Repair,
    /// A damaged log does not open without entries that it had synced
    Shortened,
    /// A node can restart from any state that a crash leaves on disk
    Start,
    /// A node never exits unless the simulation stops it
    Process,
    /// A simulated node never starts a thread, which would make the run nondeterministic
    Threads,
    /// No assertion in the code under test fails
    Assertion,
}

/// Formats the rule as the name that `--expect` accepts.
impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = self.to_possible_value();
        f.write_str(value.as_ref().map_or("", |value| value.get_name()))
    }
}

/// A violation of a rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    pub rule: Rule,
    pub text: String,
}

impl Violation {
    pub(crate) fn new(rule: Rule, text: impl Into<String>) -> Violation {
        let text = text.into();
        Violation { rule, text }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.rule, self.text)
    }
}
