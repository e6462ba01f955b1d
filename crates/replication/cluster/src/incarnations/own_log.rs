use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use squorum_consensus::{ApplyOn, holds_entry};
use squorum_log::{Log, LogId};
use squorum_proto::cluster as proto;
use squorum_store::Store;
use squorum_types::GroupId;

use super::notes::decode_entries;
use crate::report::NodeReport;

type Holds = dyn Fn(GroupId, LogId) -> bool + Send + Sync;

/// Answers the queries about this node's write-ahead log that identity checks require. Cheap to
/// clone.
#[derive(Clone)]
pub(super) struct OwnLog {
    holds: Arc<Holds>,
    apply_on: ApplyOn,
    /// The last log index of each group when the node started.
    ends: Arc<BTreeMap<GroupId, u64>>,
    has_served: Arc<AtomicBool>,
}

impl OwnLog {
    pub(super) fn open<S: Store>(log: &Log, store: &S, apply_on: ApplyOn) -> OwnLog {
        let groups = log.groups().into_iter();
        let ends = groups.filter_map(|group| Some((group, log.state(group).last?.index)));
        let ends = ends.collect();
        let (log, store) = (log.clone(), store.clone());
        // A read error can be ignored, because an unreadable log stops the node through a separate
        // path.
        let holds = move |group, entry| holds_entry(group, entry, &log, &store).unwrap_or(true);
        OwnLog::new(Arc::new(holds), apply_on, ends)
    }

    pub(super) fn new(
        holds: Arc<Holds>,
        apply_on: ApplyOn,
        ends: BTreeMap<GroupId, u64>,
    ) -> OwnLog {
        OwnLog {
            holds,
            apply_on,
            ends: Arc::new(ends),
            has_served: Arc::default(),
        }
    }

    /// Returns the first of `entries` that this node does not have.
    pub(super) async fn lacks(&self, entries: Vec<proto::EntryId>) -> Option<proto::EntryId> {
        if entries.is_empty() {
            return None;
        }
        let holds = Arc::clone(&self.holds);
        let look = move || {
            let mut entry_ids = decode_entries(&entries);
            let lacking = entry_ids.position(|(group, entry)| !holds(group, entry))?;
            entries.get(lacking).copied()
        };
        self.apply_on.run(look).await
    }

    /// Checks this node's own report for entries committed since startup.
    pub(super) fn note(&self, report: &NodeReport) {
        let end = |group| self.ends.get(group).copied().unwrap_or(0);
        let mut groups = report.groups.iter();
        if groups.any(|group| group.applied_index > end(&group.group)) {
            self.has_served.store(true, Ordering::Relaxed);
        }
    }

    /// Returns `true` if the cluster has committed an entry since this node started.
    pub(super) fn has_served(&self) -> bool {
        self.has_served.load(Ordering::Relaxed)
    }
}
