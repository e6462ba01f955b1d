//! Nodes that are in no cluster and would like to be taken into this one.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_types::NodeId;
use tokio::time::Instant;

/// A node that has not asked for this long no longer waits.
const PATIENCE: Duration = Duration::from_secs(5);
/// At most this many nodes are remembered.
const COUNT_MAX: usize = 16;

/// A node that waits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Applicant {
    pub node: NodeId,
    /// Where it wants to be reached.
    pub address: String,
    /// The member that it was before it lost what it had promised to keep.
    pub replaces: Option<NodeId>,
    /// The highest feature level that its program has.
    pub feature_level: u32,
}

/// Those that have asked lately. A cheap handle.
#[derive(Clone, Debug, Default)]
pub struct Applicants(Arc<Mutex<BTreeMap<NodeId, (Instant, Applicant)>>>);

impl Applicants {
    pub fn heard(&self, applicant: Applicant) {
        let mut applicants = self.0.lock();
        let now = Instant::now();
        applicants.retain(|_, (heard_at, _)| now.saturating_duration_since(*heard_at) < PATIENCE);
        if applicants.len() < COUNT_MAX || applicants.contains_key(&applicant.node) {
            applicants.insert(applicant.node, (now, applicant));
        }
    }

    /// In the order of their ids.
    pub fn waiting(&self) -> Vec<Applicant> {
        let (applicants, now) = (self.0.lock(), Instant::now());
        let waiting = applicants
            .values()
            .filter(|(heard_at, _)| now.saturating_duration_since(*heard_at) < PATIENCE);
        waiting.map(|(_, applicant)| applicant.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn who_does_not_ask_any_more_is_forgotten_and_no_crowd_is_remembered() {
        let applicants = Applicants::default();
        let applicant = |node| Applicant {
            node: NodeId(node),
            address: format!("{node}:9326"),
            replaces: None,
            feature_level: 2,
        };
        applicants.heard(applicant(2));
        tokio::time::advance(PATIENCE / 2).await;
        applicants.heard(applicant(1));
        let ids = |waiting: Vec<Applicant>| waiting.iter().map(|c| c.node.0).collect::<Vec<_>>();
        assert_eq!(ids(applicants.waiting()), [1, 2]);
        tokio::time::advance(PATIENCE / 2).await;
        assert_eq!(ids(applicants.waiting()), [1]);
        (10..100).for_each(|node| applicants.heard(applicant(node)));
        applicants.heard(applicant(1));
        assert_eq!(applicants.waiting().len(), COUNT_MAX);
    }
}
