//! Notices when a shard that serves other nodes stops answering this one.

use parking_lot::Mutex;
use squorum_consensus::Leadership;
use squorum_types::NodeId;
use tokio::time::Instant;

use super::Link;

/// The failed attempts to submit a batch since the last successful one.
#[derive(Debug, Default)]
pub(super) struct Unanswered(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    answered_at: Option<Instant>,
    failures: Option<Failures>,
}

#[derive(Clone, Copy, Debug)]
struct Failures {
    term: u64,
    first_began_at: Instant,
    last_ended_at: Instant,
}

impl Unanswered {
    pub(super) fn clear(&self) {
        *self.0.lock() = State {
            answered_at: Some(Instant::now()),
            failures: None,
        };
    }
}

impl Link {
    /// Records that an attempt to submit a batch, which began at `began_at`, has failed.
    pub(super) fn record_failure(&self, tried: Leadership, began_at: Instant) {
        let view = &self.context.view;
        let leader = tried.leader.filter(|leader| *leader != self.node());
        leader.into_iter().for_each(|leader| view.suspect(leader));
        let is_serving = leader.is_some_and(|leader| self.serves_others(leader, tried.term));
        let mut state = self.unanswered.0.lock();
        // Other batches may have been answered while this one was pending.
        let began_at = state.answered_at.map_or(began_at, |at| at.max(began_at));
        let is_same_run = |it: &Failures| {
            it.term == tried.term && began_at - it.last_ended_at < view.limits().liveness()
        };
        let earlier = state.failures.filter(is_same_run);
        state.failures = is_serving.then(|| Failures {
            term: tried.term,
            first_began_at: earlier.map_or(began_at, |it| it.first_began_at),
            last_ended_at: Instant::now(),
        });
    }

    fn serves_others(&self, leader: NodeId, term: u64) -> bool {
        let view = &self.context.view;
        let report = view.report(leader).filter(|_| view.is_alive(leader));
        let replica = report.as_ref().and_then(|it| it.group(self.group_id()));
        replica.is_some_and(|it| it.term == term && !it.is_stalled) && self.is_available()
    }

    /// Returns `true` if the shard serves other nodes, but has answered none of this node's batches
    /// for as long as a request may take.
    ///
    /// The result expires, because a node that is not ready gets no requests that could change it.
    pub fn is_unanswered(&self) -> bool {
        let (limits, failures) = (
            self.context.view.limits(),
            self.unanswered.0.lock().failures,
        );
        failures.is_some_and(|it| {
            it.term == self.leadership().term
                && it.last_ended_at - it.first_began_at >= limits.request() - limits.poll()
                && it.last_ended_at.elapsed() < limits.request()
        })
    }
}
