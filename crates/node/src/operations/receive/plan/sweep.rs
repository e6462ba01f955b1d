//! Asks partitions one after another, until one of them has messages.
//!
//! A partition that fails is skipped, and the sweep fails only if all of them do. Partitions
//! without a leader come last, because asking them waits for an election.

use std::collections::VecDeque;

use squorum_types::PartitionId;
use squorum_types::service::ServiceError;

use super::{Ask, Goal, Observations, Outcome, Progress, Step};
use crate::error::unavailable;
use crate::shards::RouteError;

/// The reason for which a partition is asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::operations::receive) enum Purpose {
    Poll,
    /// A local index has woken the poll. A leader is asked only with a permit from that index, so
    /// that one message does not send every waiting poll to the leader.
    Woken,
    /// The partition appears to be empty. Its leader gets little time, and a failure is ignored.
    Verify,
    /// The local indexes have shown nothing for a while, so an old message proves that they lag.
    CheckIndexes,
    /// The response will be empty unless this sweep finds messages.
    Confirm,
}

#[derive(Debug)]
pub(super) struct Sweep {
    purpose: Purpose,
    pending: VecDeque<PartitionId>,
    leaderless: VecDeque<PartitionId>,
    stage: Stage,
    /// Whether at least one partition has had no messages for this poll, without failing.
    has_empty: bool,
    has_unavailable: bool,
    failure: Option<ServiceError>,
}

#[derive(Clone, Copy, Debug)]
enum Stage {
    New,
    Counted,
    Asking { messages_max: u32 },
}

/// Returns `true` if asking the partitions in turn would probably take several long round trips and
/// find nothing.
pub(super) fn should_count(partitions: &[PartitionId], seen: &impl Observations) -> bool {
    partitions.len() > 1
        && seen.is_distant()
        && partitions.iter().all(|it| seen.deliverable(*it) == 0)
        && partitions.iter().any(|it| !seen.is_led_locally(*it))
}

impl Sweep {
    pub(super) fn new(purpose: Purpose, partitions: Vec<PartitionId>) -> Sweep {
        Sweep {
            purpose,
            pending: partitions.into(),
            leaderless: VecDeque::new(),
            stage: Stage::New,
            has_empty: false,
            has_unavailable: false,
            failure: None,
        }
    }

    /// Skips the partitions whose leaders have just reported them as empty.
    pub(super) fn without(mut self, empty: &[PartitionId]) -> Sweep {
        self.skip(empty);
        self
    }

    fn skip(&mut self, empty: &[PartitionId]) {
        self.pending.retain(|it| !empty.contains(it));
        self.has_empty |= !empty.is_empty();
    }

    pub(super) fn next(
        &mut self,
        outcome: Outcome,
        goal: Goal,
        seen: &impl Observations,
    ) -> Progress {
        let is_short_poll = goal.wait_until.is_none();
        match (self.stage, outcome) {
            (_, Outcome::Counted(empty)) => self.skip(&empty),
            // Only a short poll reports the in-flight limit to the client.
            (_, Outcome::Failed(ServiceError::OverLimit)) if !is_short_poll => {
                self.has_empty = true
            }
            // If the shard still commits the receive, the session undoes it.
            (_, Outcome::Failed(error @ ServiceError::Unavailable { .. })) => {
                self.failure = Some(error);
            }
            (_, Outcome::Failed(error)) => return Err(error),
            (Stage::Asking { .. }, _) => self.has_empty = true,
            (Stage::New, _)
                if self.purpose == Purpose::Confirm
                    && should_count(self.pending.make_contiguous(), seen) =>
            {
                self.stage = Stage::Counted;
                return Ok(Some(Step::Count(self.pending.clone().into())));
            }
            (Stage::New | Stage::Counted, _) => {}
        }
        let messages_max = match self.stage {
            Stage::Asking { messages_max } => messages_max,
            Stage::New | Stage::Counted => match seen.in_flight_capacity() {
                0 if is_short_poll && !goal.is_fifo => return Err(ServiceError::OverLimit),
                0 => return Ok(None),
                capacity => goal.messages_max.min(capacity),
            },
        };
        self.stage = Stage::Asking { messages_max };
        match self.next_partition(seen) {
            Some(partition) => Ok(Some(Step::Ask(Ask {
                partition,
                messages_max,
                purpose: self.purpose,
            }))),
            None => self.finish(),
        }
    }

    fn next_partition(&mut self, seen: &impl Observations) -> Option<PartitionId> {
        while let Some(partition) = self.pending.pop_front() {
            if !seen.is_available(partition) {
                self.has_unavailable = true;
            } else if seen.has_leader(partition) {
                return Some(partition);
            } else {
                self.leaderless.push_back(partition);
            }
        }
        let needs_answer = !self.has_empty || self.purpose == Purpose::Confirm;
        (self.leaderless.pop_front()).filter(|_| needs_answer && self.failure.is_none())
    }

    fn finish(&mut self) -> Progress {
        let no_majority = unavailable(RouteError::ShardUnavailable.reason());
        match (self.failure.take()).or(self.has_unavailable.then_some(no_majority)) {
            Some(error) if !self.has_empty && self.purpose != Purpose::Verify => Err(error),
            _ => Ok(None),
        }
    }
}
