//! Polls members ahead of schedule for callers that need current reports.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use squorum_types::NodeId;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::ClusterView;
use crate::report::NodeReport;

/// A report that is at most this old does not need to be refreshed.
const REPORT_AGE_MAX: Duration = Duration::from_millis(600);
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
        while is_waiting() && started.elapsed() < self.limits().poll() {
            sleep(CHECK_INTERVAL).await;
        }
    }

    /// Polls the members, and returns the reports with which those in `nodes` respond. This node is
    /// never included.
    ///
    /// This is stricter than [`Self::is_alive`], which is still true for a member that failed a
    /// moment ago, and than [`Self::report`], which may be from before the member restarted.
    pub async fn new_reports(&self, nodes: &BTreeSet<NodeId>) -> BTreeMap<NodeId, Arc<NodeReport>> {
        let started = Instant::now();
        self.poll_all_since(started);
        loop {
            sleep(CHECK_INTERVAL).await;
            let (members, now) = (self.inner.members.lock(), Instant::now());
            let others = members.others.iter().filter(|it| nodes.contains(it.0));
            let (responded, silent): (Vec<_>, Vec<_>) =
                others.partition(|(_, it)| it.last_seen_at >= Some(started));
            // A member that has only just started gets some time, although it is not alive yet.
            let may_respond = silent
                .iter()
                .any(|(_, it)| it.is_alive(now) || now - started < self.limits().liveness());
            if !may_respond || now - started >= 2 * self.limits().liveness() {
                let reports = responded.into_iter();
                let reports = reports.filter_map(|(node, it)| Some((*node, it.report.clone()?)));
                return reports.collect();
            }
        }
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
