//! Decides what a receive does next: ask, wait or return. This module performs no I/O. See ADR 7.
//!
//! A receive passes through [`Phase`]s until one of them finds messages, and
//! [`Planner::next_phase`] lists their order. Most phases are either a [`Sweep`], which asks
//! partitions one after another, or a [`Watch`], which waits on this node's readiness indexes.

mod fill;
mod sweep;
#[cfg(test)]
mod tests;
mod watch;

use std::time::Duration;

use squorum_types::PartitionId;
use squorum_types::service::ServiceError;
use tokio::time::Instant;

pub(super) use self::sweep::Purpose;
use self::sweep::Sweep;
use self::watch::Watch;
use super::order::PollOrder;

/// Time for which a long poll relies on the local indexes before it asks the leaders. A follower
/// is normally only slightly behind, so waiting for its index is faster than asking.
pub(super) const FIRST_WAIT: Duration = Duration::from_millis(100);
/// Interval at which a long poll asks the leaders while the node is in standby.
const STANDBY_INTERVAL: Duration = Duration::from_millis(200);
/// Maximum time that a short poll spends skipping unreadable messages.
const SKIP_TIME: Duration = Duration::from_secs(1);

/// The parameters of the client's request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Goal {
    pub(super) messages_max: u32,
    pub(super) is_fifo: bool,
    pub(super) has_attempt_id: bool,
    /// The end of a long poll's wait time, or `None` for a short poll.
    pub(super) wait_until: Option<Instant>,
}

/// The facts that this node knows without asking another node. The planner reads only the values
/// that it needs, because most of them take a lock.
pub(super) trait Observations {
    fn now(&self) -> Instant;
    /// Returns the time at which a request that starts now fails.
    fn request_deadline(&self) -> Instant;
    /// Returns `true` if the node is shutting down, or if other clients need the poll's connection.
    fn must_end(&self) -> bool;
    /// Returns `true` if other files have filled the disk, so that the indexes are not updated.
    fn is_standby(&self) -> bool;
    /// Returns `false` if a leader has recently had a message that the local indexes did not show.
    fn trusts_indexes(&self) -> bool;
    /// Returns `true` if an additional request to each leader is cheaper than asking them in turn.
    fn is_distant(&self) -> bool;
    /// Returns how many more messages the queue may have in flight.
    fn in_flight_capacity(&self) -> u32;
    /// Returns the queue's partitions, which can grow in number while a poll waits.
    fn partitions(&self) -> impl Iterator<Item = PartitionId>;
    /// Returns how many messages, or FIFO groups, the local index shows as ready for delivery.
    fn deliverable(&self, partition: PartitionId) -> u64;
    /// Returns `true` if the partition's shard has a majority.
    fn is_available(&self, partition: PartitionId) -> bool;
    fn has_leader(&self, partition: PartitionId) -> bool;
    fn is_led_locally(&self, partition: PartitionId) -> bool;
    /// Returns `true` for an inactive partition with an empty mirror. It rarely has messages, and
    /// its leader offers them to this node.
    fn is_dormant(&self, partition: PartitionId) -> bool;
}

/// The next thing to do. Each step but `Return` ends with an [`Outcome`].
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Step {
    /// Ask every partition for the result of an earlier receive with the same attempt ID.
    Replay,
    /// Take the queue's next turn, which determines the order of the partitions.
    TakeTurn,
    /// Receive from one partition. If another node leads it, this asks that node. If this node
    /// does, its own index is exact, and nothing is proposed unless that shows a message.
    Ask(Ask),
    /// Ask the leaders of these partitions, all at once, which of them are empty. Concurrent
    /// receives would also take one round trip, but could take more messages than the client wants.
    Count(Vec<PartitionId>),
    /// Wait until a local index shows a message. Meanwhile, count the partitions in `count`, and
    /// stop waiting when their leaders have responded.
    Wait {
        until: Instant,
        count: Vec<PartitionId>,
    },
    Sleep(Instant),
    /// Receive up to the given number of additional messages from each partition, all at once.
    Fill(Vec<(PartitionId, u32)>),
    /// Respond with the messages that have been received, if any, or with an error.
    Return(Result<(), ServiceError>),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Ask {
    pub(super) partition: PartitionId,
    pub(super) messages_max: u32,
    pub(super) purpose: Purpose,
}

/// The result of a [`Step`].
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Outcome {
    /// The step found no messages.
    Nothing,
    Ordered(PollOrder),
    Received {
        partition: PartitionId,
        count: u32,
    },
    /// The step found only messages that cannot be read. They are hidden for a moment.
    Unreadable,
    /// The leaders have reported these partitions as empty.
    Counted(Vec<PartitionId>),
    /// A local index has shown a message in this partition.
    Woken(PartitionId),
    Failed(ServiceError),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Start,
    Replay,
    TakeTurn,
    /// Asks a partition that appears to be empty, in case its index is wrong. Polls would never
    /// reach such a partition while another one has a backlog.
    Verify(PartitionId),
    /// Asks only the partitions in which the local indexes show messages.
    AskShown,
    /// Waits on the local indexes until [`FIRST_WAIT`] has passed.
    FirstWait,
    /// Asks the leaders for their counts, and keeps waiting so that a send can take the poll along.
    CountLeaders,
    /// Asks the leaders, because the local indexes may be behind.
    AskLeaders,
    /// Waits on the local indexes until the wait time ends.
    LongWait,
    /// Asks every available leader before an empty response, unless the queue is at its in-flight
    /// limit. If a partition has no leader, this waits for one.
    AskAll,
    StandbyPause,
    Fill,
    End,
}

#[derive(Debug)]
enum Activity {
    /// The phase consists of a single step.
    None,
    Sweep(Sweep),
    Watch(Watch),
}

/// The state of one receive.
#[derive(Debug)]
pub(super) struct Planner {
    goal: Goal,
    order: PollOrder,
    phase: Phase,
    activity: Activity,
    /// The end of [`Phase::FirstWait`], if this poll has one.
    first_wait_until: Option<Instant>,
    /// Whether the poll had to rely on the leaders alone when it took its turn.
    is_standby: bool,
    /// The partitions that [`Phase::CountLeaders`] has found empty.
    empty: Vec<PartitionId>,
    skip_until: Option<Instant>,
}

impl Planner {
    pub(super) fn new(goal: Goal) -> Planner {
        Planner {
            goal,
            order: PollOrder::default(),
            phase: Phase::Start,
            activity: Activity::None,
            first_wait_until: None,
            is_standby: false,
            empty: Vec::new(),
            skip_until: None,
        }
    }

    /// Returns the partitions in the order in which this poll prefers them.
    pub(super) fn partitions(&self) -> &[PartitionId] {
        &self.order.partitions
    }

    /// Returns the step that follows `outcome`. The first call passes [`Outcome::Nothing`].
    pub(super) fn next(&mut self, outcome: Outcome, seen: &impl Observations) -> Step {
        let progress = match outcome {
            Outcome::Received { partition, count } => return self.fill(partition, count, seen),
            Outcome::Unreadable => Ok(self.skip_unreadable(seen)),
            Outcome::Ordered(order) => {
                (self.order, self.is_standby) = (order, seen.is_standby());
                Ok(None)
            }
            Outcome::Counted(empty) if self.phase == Phase::CountLeaders => {
                self.empty = empty;
                Ok(None)
            }
            outcome => self.resume(outcome, seen),
        };
        let mut step = progress.transpose();
        loop {
            match step {
                Some(Ok(step)) => return step,
                Some(Err(error)) => return Step::Return(Err(error)),
                None => self.phase = self.next_phase(seen),
            }
            step = self.begin_phase(seen).transpose();
        }
    }

    /// Returns the phase that follows the current one if that has found no messages.
    fn next_phase(&self, seen: &impl Observations) -> Phase {
        use Phase::*;
        let is_short = self.goal.wait_until.is_none();
        let is_over = || seen.must_end() || self.goal.wait_until <= Some(seen.now());
        let are_far_and_empty = |partitions: &[_]| sweep::should_count(partitions, seen);
        match self.phase {
            Start if self.goal.has_attempt_id => Replay,
            Start | Replay => TakeTurn,
            // A short poll that counts all partitions at once verifies them anyway.
            TakeTurn
                if let Some(partition) = self.order.to_verify
                    && !(is_short && are_far_and_empty(self.partitions())) =>
            {
                Verify(partition)
            }

            // A short poll, or a long poll without usable indexes.
            TakeTurn | Verify(_) if is_short || self.is_standby => AskAll,
            AskAll if self.is_standby && !is_over() => StandbyPause,
            StandbyPause => AskAll,

            // A long poll.
            TakeTurn | Verify(_) if seen.trusts_indexes() => AskShown,
            AskShown => FirstWait,
            TakeTurn | Verify(_) | FirstWait if are_far_and_empty(&self.not_dormant(seen)) => {
                CountLeaders
            }
            TakeTurn | Verify(_) | FirstWait | CountLeaders => AskLeaders,
            AskLeaders => LongWait,
            LongWait if !seen.must_end() => AskAll,

            LongWait | AskAll | Fill | End => End,
        }
    }

    /// Returns the first step of the current phase, or `None` if it has nothing to do.
    fn begin_phase(&mut self, seen: &impl Observations) -> Progress {
        self.activity = Activity::None;
        let wait_until = || self.goal.wait_until.unwrap_or_else(|| seen.now());
        let sweep = |purpose, partitions| Activity::Sweep(Sweep::new(purpose, partitions));
        self.activity = match self.phase {
            Phase::Start | Phase::Fill => return Ok(None),
            Phase::Replay => return Ok(Some(Step::Replay)),
            Phase::TakeTurn => return Ok(Some(Step::TakeTurn)),
            Phase::End => return Ok(Some(Step::Return(Ok(())))),
            Phase::StandbyPause => {
                let until = wait_until().min(seen.now() + STANDBY_INTERVAL);
                return Ok(Some(Step::Sleep(until)));
            }
            Phase::Verify(partition) => sweep(Purpose::Verify, vec![partition]),
            Phase::AskShown => {
                self.first_wait_until = Some(seen.now() + FIRST_WAIT);
                let is_shown = |it: &_| seen.deliverable(*it) > 0 && seen.is_available(*it);
                let partitions = self.partitions().iter().copied();
                sweep(Purpose::Poll, partitions.filter(is_shown).collect())
            }
            Phase::FirstWait => {
                let until = self.first_wait_until.unwrap_or_else(wait_until);
                Activity::Watch(Watch::new(until, Vec::new()))
            }
            Phase::CountLeaders => {
                let until = wait_until().min(seen.request_deadline());
                Activity::Watch(Watch::new(until, self.not_dormant(seen)))
            }
            Phase::AskLeaders => {
                let purpose = match self.first_wait_until.take() {
                    Some(_) => Purpose::CheckIndexes,
                    None => Purpose::Poll,
                };
                let empty = std::mem::take(&mut self.empty);
                Activity::Sweep(Sweep::new(purpose, self.not_dormant(seen)).without(&empty))
            }
            Phase::LongWait => Activity::Watch(Watch::new(wait_until(), Vec::new())),
            Phase::AskAll => {
                self.order.extend(seen.partitions());
                sweep(Purpose::Confirm, self.partitions().to_vec())
            }
        };
        self.resume(Outcome::Nothing, seen)
    }

    fn resume(&mut self, outcome: Outcome, seen: &impl Observations) -> Progress {
        match (&mut self.activity, outcome) {
            (Activity::Sweep(sweep), outcome) => sweep.next(outcome, self.goal, seen),
            (Activity::Watch(watch), outcome) => {
                self.order.extend(seen.partitions());
                watch.next(outcome, &self.order.partitions, self.goal, seen)
            }
            (Activity::None, Outcome::Failed(error)) => Err(error),
            (Activity::None, _) => Ok(None),
        }
    }

    /// Returns the partitions whose leaders a long poll asks before it waits.
    fn not_dormant(&self, seen: &impl Observations) -> Vec<PartitionId> {
        let partitions = self.partitions().iter().copied();
        // While a shard has no leader, sends go to the inactive partitions.
        let is_stable = partitions.clone().all(|it| seen.has_leader(it));
        (partitions.filter(|it| !(is_stable && seen.is_dormant(*it)))).collect()
    }

    /// Starts again, to get the messages behind the unreadable ones. A long poll does so until its
    /// wait time ends.
    fn skip_unreadable(&mut self, seen: &impl Observations) -> Option<Step> {
        let (now, wait_until) = (seen.now(), self.goal.wait_until);
        let until = self.skip_until.or(wait_until.max(Some(now + SKIP_TIME)));
        *self = Planner {
            skip_until: until,
            ..Planner::new(self.goal)
        };
        (Some(now) >= until || seen.must_end()).then_some(Step::Return(Ok(())))
    }

    /// Returns the step after `count` messages have been received from `first`.
    fn fill(&mut self, first: PartitionId, count: u32, seen: &impl Observations) -> Step {
        let missing = self.goal.messages_max.saturating_sub(count);
        let mut shares = Vec::new();
        if self.goal.is_fifo && missing > 0 && self.partitions().len() > 1 {
            // `first` has returned all that it has. With a visibility timeout of 0, it would return
            // the same messages again.
            let others = self.partitions().iter().filter(|it| **it != first);
            let groups = others.map(|it| (*it, seen.deliverable(*it)));
            shares = fill::shares(groups, missing.min(seen.in_flight_capacity()));
        }
        (self.phase, self.activity) = (Phase::Fill, Activity::None);
        if shares.is_empty() {
            Step::Return(Ok(()))
        } else {
            Step::Fill(shares)
        }
    }
}

/// The next step of a phase, or `None` if the phase has ended without messages.
type Progress = Result<Option<Step>, ServiceError>;
