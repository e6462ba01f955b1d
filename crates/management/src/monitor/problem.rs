//! The problems that a queue can have, with the evidence for them.

use std::time::Duration;

use squorum_proto::gateway::StalledMove;
use squorum_proto::push::JobReport;
use squorum_types::Timestamp;

use super::{Expiry, StuckMessage};

#[derive(Clone, Debug, PartialEq)]
pub struct Diagnosis {
    pub problem: Problem,
    /// The wall-clock time at which the problem began.
    pub since: Timestamp,
}

/// A problem of a queue. The variants are ordered from most to least serious.
#[derive(Clone, Debug, PartialEq)]
pub enum Problem {
    DeadLetterQueueMissing,
    DeadLetterQueueDenied,
    DeadLetterLoop,
    FailingFunction(Box<JobReport>),
    BlockedGroup(Box<StuckMessage>),
    PoisonMessage(Box<StuckMessage>),
    HungConsumer(Box<StuckMessage>),
    Expiring {
        /// The messages that have already expired, if any.
        expired: Option<Box<Expiry>>,
        /// The time until the oldest message expires, if that will be soon.
        time_left: Option<Duration>,
    },
    /// Messages will expire unless the pause ends early.
    PauseOutlastsRetention,
    Paused,
    /// Messages are waiting for a mapping that is disabled. Contains the ARN of its function.
    MappingPaused(String),
    Full,
    /// The messages of the queue's move task have stopped arriving.
    StalledMove(Box<StalledMove>),
    /// Messages are waiting, and the consumers already use what the limits allow.
    Limited,
    NoConsumer,
    Backlog,
    DeadLetters {
        /// The number of visible messages in the dead-letter queue.
        held: u64,
    },
    HoldsDeadLetters,
    /// A failing message would expire while it waits for its retries, which take this long.
    RetriesOutlastRetention(Duration),
    InactiveControls,
}

impl Problem {
    /// Returns a number that identifies the problem when nodes exchange start times. Returns `None`
    /// if the evidence already contains the start time.
    pub(super) fn onset_number(&self) -> Option<u32> {
        match self {
            Problem::DeadLetterQueueMissing => Some(1),
            Problem::DeadLetterQueueDenied => Some(2),
            Problem::Expiring { .. } => Some(3),
            Problem::NoConsumer => Some(4),
            Problem::Backlog => Some(5),
            Problem::DeadLetters { .. } => Some(6),
            Problem::HoldsDeadLetters => Some(7),
            Problem::PauseOutlastsRetention => Some(8),
            Problem::Paused => Some(9),
            Problem::MappingPaused(_) => Some(10),
            Problem::Full => Some(11),
            Problem::Limited => Some(12),
            Problem::RetriesOutlastRetention(_) => Some(13),
            Problem::InactiveControls => Some(14),
            Problem::DeadLetterLoop => Some(15),
            Problem::FailingFunction(_)
            | Problem::BlockedGroup(_)
            | Problem::PoisonMessage(_)
            | Problem::StalledMove(_)
            | Problem::HungConsumer(_) => None,
        }
    }
}
