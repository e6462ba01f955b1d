//! Accumulates the reports of the members.
//!
//! Most queues of a large cluster are idle. We therefore keep a copy of each member's statistics,
//! and ask only for the queues that have changed since the previous request.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::time::Duration;

use squorum_cluster::merge_drops;
use squorum_proto::gateway::{ReadTrafficRequest, StalledMove};
use squorum_proto::push::{DropReport, JobReport};
use squorum_types::{NodeId, QueueId};
use tokio::time::Instant;

use super::reports::{Report, Responses};
use squorum_node::traffic::QueueTraffic;

/// Consecutive requests overlap by this much, which covers the time that they spend in transit.
const OVERLAP: Duration = Duration::from_secs(1);

/// The numbers of messages that were sent, received and deleted.
pub(super) type Flow = [u64; 3];

#[derive(Debug, Default)]
pub(super) struct Members {
    copies: BTreeMap<NodeId, MemberCopy>,
    /// The messages that the members have reported since the last call to `take_flows`.
    flows: HashMap<QueueId, Flow>,
}

/// The accumulated reports of one member.
#[derive(Debug)]
struct MemberCopy {
    /// The statistics of each queue, and the time at which they were requested.
    queues: HashMap<QueueId, (Instant, QueueTraffic)>,
    failing_jobs: Vec<JobReport>,
    drops: Vec<DropReport>,
    stalled_moves: Vec<StalledMove>,
    requested_at: Instant,
    process: u64,
    is_responsive: bool,
}

impl Members {
    pub(super) fn request_for(&self, node: NodeId) -> ReadTrafficRequest {
        let elapsed = self
            .copies
            .get(&node)
            .map(|copy| copy.requested_at.elapsed() + OVERLAP);
        ReadTrafficRequest {
            changed_within_ms: elapsed.map(|time| time.as_millis() as u64),
            ..ReadTrafficRequest::default()
        }
    }

    /// Stores the responses to the requests that were sent at `requested_at`.
    pub(super) fn update(&mut self, responses: Responses, requested_at: Instant) {
        let mut previous = std::mem::take(&mut self.copies);
        for (node, report) in responses {
            let copy = match (previous.remove(&node), report) {
                (known, Some(report)) => self.merge(known, report, requested_at),
                (Some(known), None) => MemberCopy {
                    is_responsive: false,
                    ..known
                },
                (None, None) => continue,
            };
            self.copies.insert(node, copy);
        }
    }

    fn merge(
        &mut self,
        known: Option<MemberCopy>,
        report: Report,
        requested_at: Instant,
    ) -> MemberCopy {
        // The totals in a member's first report cover an unknown period, so they are only a baseline.
        let has_baseline = known.is_some();
        let is_same_process = |known: &MemberCopy| known.process == report.process;
        let mut queues = known
            .filter(is_same_process)
            .map(|it| it.queues)
            .unwrap_or_default();
        for (queue, traffic) in report.queues {
            let after = totals(&traffic);
            let before = queues.insert(queue, (requested_at, traffic));
            let before = before
                .map(|(_, traffic)| totals(&traffic))
                .unwrap_or_default();
            if has_baseline && before != after {
                let flow = self.flows.entry(queue).or_default();
                for index in 0..flow.len() {
                    // A total restarts from zero if the member has evicted the queue in between.
                    flow[index] += after[index]
                        .checked_sub(before[index])
                        .unwrap_or(after[index]);
                }
            }
        }
        MemberCopy {
            queues,
            failing_jobs: report.failing_jobs,
            drops: report.drops,
            stalled_moves: report.stalled_moves,
            requested_at,
            process: report.process,
            is_responsive: true,
        }
    }

    /// Forgets the queues that are not in `ids`, once their statistics have stopped changing.
    pub(super) fn retain(&mut self, ids: &HashSet<QueueId>) {
        for copy in self.copies.values_mut() {
            let requested_at = copy.requested_at;
            copy.queues
                .retain(|queue, (at, _)| *at == requested_at || ids.contains(queue));
        }
    }

    /// Returns the combined statistics of the members that responded.
    pub(super) fn traffic(&self, queue: QueueId, now: Instant) -> QueueTraffic {
        let mut sum = QueueTraffic::default();
        for (at, traffic) in self.responsive().filter_map(|copy| copy.queues.get(&queue)) {
            sum.add(traffic, now.duration_since(*at));
        }
        sum
    }

    pub(super) fn failing_jobs(&self) -> impl Iterator<Item = &JobReport> {
        self.responsive().flat_map(|copy| &copy.failing_jobs)
    }

    pub(super) fn stalled_moves(&self) -> impl Iterator<Item = &StalledMove> {
        self.responsive().flat_map(|copy| &copy.stalled_moves)
    }

    pub(super) fn drops(&self) -> Vec<DropReport> {
        merge_drops(self.responsive().flat_map(|copy| &copy.drops))
    }

    pub(super) fn take_flows(&mut self) -> HashMap<QueueId, Flow> {
        std::mem::take(&mut self.flows)
    }

    fn responsive(&self) -> impl Iterator<Item = &MemberCopy> {
        self.copies.values().filter(|copy| copy.is_responsive)
    }
}

fn totals(traffic: &QueueTraffic) -> Flow {
    [&traffic.sent, &traffic.received, &traffic.deleted].map(|calls| calls.messages_total)
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUEUE: QueueId = QueueId(7);

    fn report(process: u64, sent: Option<u64>) -> Responses {
        let queues = sent.map(|total| {
            let mut traffic = QueueTraffic::default();
            traffic.sent.messages_total = total;
            (QUEUE, traffic)
        });
        let report = Report {
            queues: queues.into_iter().collect(),
            failing_jobs: Vec::new(),
            drops: Vec::new(),
            stalled_moves: Vec::new(),
            process,
            outcomes: Default::default(),
        };
        vec![(NodeId(1), Some(report))]
    }

    #[test]
    fn each_message_is_counted_once_across_outages_and_restarts() {
        let (mut members, start) = (Members::default(), Instant::now());
        let mut sent_at = |seconds, responses| {
            members.update(responses, start + Duration::from_secs(seconds));
            members.take_flows().get(&QUEUE).map_or(0, |flow| flow[0])
        };
        assert_eq!(sent_at(0, report(1, Some(50))), 0);
        assert_eq!(sent_at(10, report(1, Some(53))), 3);
        assert_eq!(sent_at(20, report(1, None)), 0);
        assert_eq!(sent_at(30, vec![(NodeId(1), None)]), 0);
        assert_eq!(sent_at(40, report(1, Some(60))), 7);
        // The member has restarted, and has already exceeded its previous total.
        assert_eq!(sent_at(300, report(2, Some(70))), 70);
    }
}
