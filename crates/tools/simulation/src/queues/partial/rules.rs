//! Checks the record of a run against the rules of liveness, honesty and stopping.

use std::collections::BTreeMap;
use std::ops::Range;

use super::plan::{Case, Plan};
use super::record::{Health, Operation, Record, Request};
use crate::history::Tag;
use crate::oracle::{Rule, Violation};

/// Time that the cluster has to adapt to a fault, and to recover from it.
pub(super) const ADAPT_MS: u64 = 5_000;
/// Time in which background work must deliver a message, once the cluster has adapted. A faulty node
/// may receive the message and hide it for a visibility timeout, even twice.
const ARRIVAL_MS: u64 = 12_000;
/// The longest that a request may take once the cluster has adapted, or while nodes stop.
const STALL_MS_MAX: u64 = 3_000;
const LEADER_CHANGES_MAX: usize = 6;
/// Allowance for the interval at which the health is sampled.
const SAMPLE_MS: u64 = 500;
/// The last requests of a run may not have ended.
const TAIL_MS: u64 = 6_000;

/// Returns the time for which a run continues after its fault.
pub(super) fn recovery_ms(case: Case) -> u64 {
    match case {
        // No message is due during these faults, so the run must last until all are.
        Case::StarOrChain | Case::TooDistant => ADAPT_MS + ARRIVAL_MS + SAMPLE_MS,
        _ => ADAPT_MS + TAIL_MS,
    }
}

type Checked = Result<(), Violation>;

pub(super) struct Run<'a> {
    pub(super) plan: &'a Plan,
    pub(super) record: &'a Record,
    /// The faulty node, or one end of the faulty link.
    pub(super) victim: usize,
    /// The other end of the faulty link.
    pub(super) other: usize,
    pub(super) fault_ms: Range<u64>,
    pub(super) end_ms: u64,
}

impl Run<'_> {
    pub(super) fn violations(&self) -> Vec<Violation> {
        let checks = [
            self.requests_succeed(),
            self.requests_take_few_round_trips(),
            self.messages_arrive(),
            self.leaders_rarely_change(),
            self.failures_are_reported(),
            self.causes_are_reported(),
        ];
        checks.into_iter().filter_map(Result::err).collect()
    }

    /// Returns the time from which requests must succeed on `node`, although the fault lasts.
    fn serves_from_ms(&self, node: usize) -> u64 {
        let Range { start, end } = self.fault_ms;
        let is_link_end = [self.victim, self.other].contains(&node);
        match self.plan.case {
            Case::Shutdown => u64::MAX,
            Case::RollingRestart | Case::EverythingSlow | Case::Regions => start,
            Case::Frozen if node != self.victim => start,
            // While another node restarts, the far end of the link may have to lead. Among three
            // nodes, none may restart.
            Case::RollingRestartWithCut if self.plan.nodes > 3 && is_link_end => end + ADAPT_MS,
            Case::CutLink | Case::RollingRestartWithCut => start + ADAPT_MS,
            Case::StarOrChain | Case::TooDistant => end + ADAPT_MS,
            _ if node == self.victim => end + ADAPT_MS,
            _ => start + ADAPT_MS,
        }
    }

    fn required_requests(&self) -> impl Iterator<Item = &Request> {
        let requests = self.record.requests.iter();
        requests.filter(|it| it.began_ms >= self.serves_from_ms(it.node))
    }

    fn requests_succeed(&self) -> Checked {
        let stall_ms_max = match self.plan.case {
            // These cases include an election, or repeat one, while the requests must succeed.
            Case::Regions | Case::Frozen => u64::MAX,
            _ => STALL_MS_MAX,
        };
        let is_bad = |it: &&Request| it.error.is_some() || it.ended_ms - it.began_ms > stall_ms_max;
        let rule = match self.plan.case.restarts_nodes() {
            true => Rule::Stopping,
            false => Rule::Liveness,
        };
        match self.required_requests().find(is_bad) {
            Some(request) => Err(Violation::new(rule, describe(request))),
            None => Ok(()),
        }
    }

    fn requests_take_few_round_trips(&self) -> Checked {
        let (round_trip_ms, Range { start, .. }) = (self.plan.round_trip_ms, self.fault_ms.clone());
        let changes = || self.record.leader_changes().map(|(_, at_ms)| at_ms);
        let is_late = |it: &&Request| match (self.plan.case, it.operation) {
            (Case::Regions, _) if it.began_ms < start || it.ended_ms >= self.failover_ms() => false,
            (Case::Regions, _)
                if changes().any(|at| (at + 3_000 > it.began_ms) && at < it.ended_ms + 3_000) =>
            {
                false
            }
            (Case::Regions, Operation::Authorize) => it.ended_ms > it.began_ms,
            (Case::Regions, Operation::EmptyPoll) => {
                it.ended_ms - it.began_ms > 2 * round_trip_ms - 20
            }
            // A request must not go on waiting for a leader that has been replaced.
            (Case::Frozen, Operation::Confirm) if it.node != self.victim => {
                let mut meta = self
                    .record
                    .leader_changes()
                    .filter(|it| it.0.shard().is_none());
                let elected_ms = meta.find(|(_, at_ms)| *at_ms >= start).map(|it| it.1);
                elected_ms.is_some_and(|at_ms| it.ended_ms > at_ms.max(it.began_ms) + 600)
            }
            _ => false,
        };
        match self.record.requests.iter().find(is_late) {
            Some(request) => Err(Violation::new(Rule::Liveness, describe(request))),
            None => Ok(()),
        }
    }

    /// Returns the time at which a node fails in the case `Regions`.
    pub(super) fn failover_ms(&self) -> u64 {
        self.fault_ms.start + super::CALM_MS
    }

    fn messages_arrive(&self) -> Checked {
        let from_ms = (0..self.plan.nodes)
            .map(|node| self.serves_from_ms(node))
            .min();
        let allowed_ms = ARRIVAL_MS * u64::from(self.plan.limits.max_round_trip_ms()) / 100;
        for ((path, tag), sent_ms) in &self.record.sent {
            let due_ms = from_ms
                .unwrap_or(0)
                .max(*sent_ms)
                .saturating_add(allowed_ms + self.further_leases_ms(*tag));
            if self.record.arrived.get(tag).copied().unwrap_or(self.end_ms) > due_ms {
                let text = format!(
                    "the {path:?} {} from {sent_ms} ms is missing at {due_ms} ms",
                    tag.0
                );
                return Err(Violation::new(Rule::Liveness, text));
            }
        }
        Ok(())
    }

    /// Returns the time for which killed runners have hidden a message, apart from the one lease that
    /// `ARRIVAL_MS` covers. A rolling restart can kill each runner in turn during its batching window.
    fn further_leases_ms(&self, tag: Tag) -> u64 {
        match self.record.receive_counts.get(&tag) {
            Some(count) if self.plan.case.restarts_nodes() => {
                count.saturating_sub(2) * self.plan.push.lease_ms()
            }
            _ => 0,
        }
    }

    fn leaders_rarely_change(&self) -> Checked {
        // These cases have no leader that could stay, or none that knows that it should.
        let is_exempt = matches!(
            self.plan.case,
            Case::StarOrChain | Case::TooDistant | Case::Shutdown
        );
        let mut counts = BTreeMap::new();
        let changes = self.record.leader_changes();
        for (group, _) in changes.filter(|(_, at_ms)| self.fault_ms.contains(at_ms)) {
            *counts.entry(group).or_insert(0) += 1;
        }
        match counts
            .into_iter()
            .find(|(_, count)| *count > LEADER_CHANGES_MAX)
        {
            Some((group, count)) if !is_exempt && !self.plan.case.restarts_nodes() => {
                let text = format!("the leader of {group} changed {count} times during the fault");
                Err(Violation::new(Rule::Liveness, text))
            }
            _ => Ok(()),
        }
    }

    /// Checks that no node calls itself healthy throughout the time in which a request fails.
    fn failures_are_reported(&self) -> Checked {
        let failed = self.record.requests.iter().filter(|it| it.error.is_some());
        for request in failed.filter(|it| it.ended_ms + SAMPLE_MS < self.end_ms) {
            let time_ms = request.began_ms..request.ended_ms + SAMPLE_MS;
            let samples = self.record.health_of(request.node);
            let mut samples = samples.filter(|it| time_ms.contains(&it.at_ms));
            if request.ended_ms - request.began_ms >= ADAPT_MS - SAMPLE_MS
                && samples.all(|it| it.is_healthy)
            {
                let text = format!(
                    "{}, while the node reported that it is healthy",
                    describe(request)
                );
                return Err(Violation::new(Rule::Honesty, text));
            }
        }
        Ok(())
    }

    fn causes_are_reported(&self) -> Checked {
        // A node that is not asked for its status learns of a distant member's links a little later.
        let adapt_ms = ADAPT_MS + if self.plan.nodes > 5 { 2_000 } else { 0 };
        let time_ms = self.fault_ms.start + adapt_ms..self.fault_ms.end;
        let has = |it: &Health, code: &str| it.findings.iter().any(|it| it == code);
        let is_wrong = |it: &&Health| match self.plan.case {
            Case::CutLink => it.is_healthy || !has(it, "link-cut") || !it.is_ready,
            Case::StarOrChain => it.is_healthy,
            Case::TooDistant => it.is_healthy || !has(it, "round-trip-exceeded"),
            Case::SlowNode => it.is_healthy || (it.node != self.victim && !it.is_ready),
            Case::EverythingSlow => !it.is_healthy || it.is_impaired,
            _ => false,
        };
        let mut samples = self
            .record
            .health
            .iter()
            .filter(|it| time_ms.contains(&it.at_ms));
        match samples.find(is_wrong) {
            Some(sample) => Err(Violation::new(
                Rule::Honesty,
                format!("unexpected {sample:?}"),
            )),
            None => Ok(()),
        }
    }
}

fn describe(request: &Request) -> String {
    format!(
        "{:?} on node{} from {} to {} ms: {}",
        request.operation,
        request.node + 1,
        request.began_ms,
        request.ended_ms,
        request.error.as_deref().unwrap_or("it took too long")
    )
}
