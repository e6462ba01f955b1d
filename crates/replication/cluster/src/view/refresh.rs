//! Polls members ahead of schedule for callers that need current reports.

use std::time::Duration;

use squorum_types::NodeId;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::{ClusterView, LIVENESS_TIMEOUT};

/// A report that is at most this old does not need to be refreshed.
const REPORT_AGE_MAX: Duration = Duration::from_millis(600);
const REFRESH_TIMEOUT: Duration = Duration::from_millis(500);
const CHECK_INTERVAL: Duration = Duration::from_millis(5);

impl ClusterView {
    /// Polls the members whose reports are old, and waits briefly for their responses. Returns
    /// immediately if every member is polled constantly.
    pub async fn refresh(&self) {
        let started = Instant::now();
        let since = started.checked_sub(REPORT_AGE_MAX);
        let Some(since) = since.filter(|_| !self.polls_all_constantly()) else {
            return;
        };
        self.poll_all_since(since);
        let is_waiting = || {
            let members = self.inner.members.lock();
            let mut others = members.others.values();
            others.any(|other| other.is_responding && other.last_seen_at < Some(since))
        };
        while is_waiting() && started.elapsed() < REFRESH_TIMEOUT {
            sleep(CHECK_INTERVAL).await;
        }
    }

    /// Checks whether `node` is responding right now, by waiting for its response to a new request.
    ///
    /// This is stricter than [`Self::is_alive`], which is still true for a member that failed a
    /// moment ago.
    pub async fn responds(&self, node: NodeId) -> bool {
        let started = Instant::now();
        self.poll_all_since(started);
        while started.elapsed() < 2 * LIVENESS_TIMEOUT {
            sleep(LIVENESS_TIMEOUT / 20).await;
            let members = self.inner.members.lock();
            let seen_at = members.others.get(&node).and_then(|it| it.last_seen_at);
            if node == self.inner.node || seen_at >= Some(started) {
                return true;
            }
        }
        false
    }

    fn poll_all_since(&self, since: Instant) {
        let raise = |wanted: &mut Option<Instant>| *wanted = Some(since).max(*wanted);
        self.inner.wanted_since.send_modify(raise);
    }

    /// Returns a receiver of the time before which a poll counts as outdated.
    pub(crate) fn watch_wanted_since(&self) -> watch::Receiver<Option<Instant>> {
        self.inner.wanted_since.subscribe()
    }
}
