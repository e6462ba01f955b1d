//! The information that this node has about one other member.

use std::sync::Arc;
use std::time::Duration;

use squorum_types::NodeId;
use tokio::time::Instant;

use super::{ClockOffset, Frontier, ObservedMember};
use crate::report::NodeReport;

/// A member with less usable disk space than this is polled constantly, because every gateway must
/// notice in time that the disk is filling up.
const LOW_DISK_BYTES: u64 = 4 << 30;

#[derive(Clone, Debug)]
pub(super) struct Observation {
    /// The time at which the member was added to the view. Until the member first responds, its
    /// timeout is measured from this point.
    known_since: Instant,
    /// The silence after which the member is unreachable.
    pub(super) timeout: Duration,
    /// The time of the last request to which the member responded.
    pub(super) last_seen_at: Option<Instant>,
    /// Whether the member responded to the most recent request.
    pub(super) is_responding: bool,
    /// The time of the newest report in which a metadata voter currently lists the member as
    /// reachable.
    pub(super) relayed_at: Option<Instant>,
    /// Whether a metadata voter reports that the member must be watched.
    pub(super) is_watched: bool,
    /// Whether a request to the member has failed since it last responded to a poll.
    pub(super) is_suspected: bool,
    /// The time of the oldest poll that the member has not responded to since.
    pub(super) unanswered_since: Option<Instant>,
    pub(super) last_round_trip: Duration,
    pub(super) report: Option<Arc<NodeReport>>,
    clock_offset: Option<ClockOffset>,
}

impl Observation {
    pub(super) fn new(timeout: Duration) -> Observation {
        Observation {
            known_since: Instant::now(),
            timeout,
            last_seen_at: None,
            is_responding: false,
            relayed_at: None,
            is_watched: false,
            is_suspected: false,
            unanswered_since: None,
            last_round_trip: Duration::ZERO,
            report: None,
            clock_offset: None,
        }
    }

    pub(super) fn record_response(&mut self, at: Instant, report: NodeReport, offset: ClockOffset) {
        self.last_seen_at = self.last_seen_at.max(Some(at));
        self.is_responding = true;
        self.report = Some(Arc::new(report));
        self.clock_offset = Some(offset);
    }

    /// Returns the last time at which the member was known to be alive.
    pub(super) fn seen_at(&self) -> Option<Instant> {
        let relayed_at = self.relayed_at.filter(|_| self.is_responding);
        self.last_seen_at.max(relayed_at)
    }

    pub(super) fn silent_since(&self) -> Instant {
        self.seen_at().unwrap_or(self.known_since)
    }

    pub(super) fn unreachable_at(&self) -> Instant {
        self.silent_since() + self.timeout
    }

    pub(super) fn is_alive(&self, now: Instant) -> bool {
        self.is_recent(self.seen_at(), now)
    }

    /// Returns `true` if the member must be polled constantly, even if it is distant.
    pub(super) fn needs_attention(&self, now: Instant) -> bool {
        if !self.is_responding {
            // The member is running, so this node should be able to reach it again soon.
            return self.is_recent(self.relayed_at, now);
        }
        self.report.as_ref().is_some_and(|report| {
            // A node lists no reachable members until it has finished starting.
            let is_starting = !report.has_started || report.reachable_members.is_empty();
            is_starting || self.is_watched || self.is_suspected || self.must_be_watched()
        })
    }

    /// Returns `true` if every node must learn of changes in the member's report promptly.
    pub(super) fn must_be_watched(&self) -> bool {
        self.report.as_ref().is_some_and(|report| {
            report.usable_bytes.is_some_and(|it| it < LOW_DISK_BYTES)
                || report
                    .space
                    .as_ref()
                    .is_some_and(|it| it.is_at_risk || it.is_standby)
                || report.cut_members().next().is_some()
        })
    }

    pub(super) fn unanswered_for(&self, now: Instant) -> Duration {
        self.unanswered_since.map_or(Duration::ZERO, |at| now - at)
    }

    pub(super) fn round_trip(&self, now: Instant) -> Duration {
        self.last_round_trip.max(self.unanswered_for(now))
    }

    pub(super) fn observed(
        &self,
        node: NodeId,
        frontier: Option<Arc<Frontier>>,
        now: Instant,
    ) -> ObservedMember {
        let since = |at: Instant| now.saturating_duration_since(at);
        ObservedMember {
            node,
            is_alive: self.is_alive(now),
            last_seen: self.seen_at().map(since),
            report: self.report.clone(),
            clock_offset: self.clock_offset,
            frontier,
        }
    }

    fn is_recent(&self, at: Option<Instant>, now: Instant) -> bool {
        at.is_some_and(|at| now.saturating_duration_since(at) < self.timeout)
    }
}
