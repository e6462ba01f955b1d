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

type HasEntry = dyn Fn(GroupId, LogId) -> bool + Send + Sync;

/// Provides access to this node's write-ahead log for use in identity checks. Cheap to clone.
#[derive(Clone)]
pub(super) struct OwnLog {
    has_entry: Arc<HasEntry>,
    apply_on: ApplyOn,
    /// The last log index of each group when the node started.
    last_indexes: Arc<BTreeMap<GroupId, u64>>,
    has_committed: Arc<AtomicBool>,
}

impl OwnLog {
    pub(super) fn open<S: Store>(log: &Log, store: &S, apply_on: ApplyOn) -> OwnLog {
        let groups = log.groups().into_iter();
        let last_indexes = groups.filter_map(|group| Some((group, log.state(group).last?.index)));
        let last_indexes = last_indexes.collect();
        let (log, store) = (log.clone(), store.clone());
        // It is safe to ignore a read error here. An unreadable log is detected elsewhere and shuts
        // down the node.
        let has_entry = move |group, entry| holds_entry(group, entry, &log, &store).unwrap_or(true);
        OwnLog::new(Arc::new(has_entry), apply_on, last_indexes)
    }

    pub(super) fn new(
        has_entry: Arc<HasEntry>,
        apply_on: ApplyOn,
        last_indexes: BTreeMap<GroupId, u64>,
    ) -> OwnLog {
        OwnLog {
            has_entry,
            apply_on,
            last_indexes: Arc::new(last_indexes),
            has_committed: Arc::default(),
        }
    }

    /// Returns the first of `entries` that this node does not have.
    pub(super) async fn missing_entry(
        &self,
        entries: Vec<proto::EntryId>,
    ) -> Option<proto::EntryId> {
        if entries.is_empty() {
            return None;
        }
        let has_entry = Arc::clone(&self.has_entry);
        let find_missing = move || {
            let mut entry_ids = decode_entries(&entries);
            let missing = entry_ids.position(|(group, entry)| !has_entry(group, entry))?;
            entries.get(missing).copied()
        };
        self.apply_on.run(find_missing).await
    }

    /// Uses this node's own report to detect whether the cluster has committed an entry since the
    /// node started.
    pub(super) fn record_report(&self, report: &NodeReport) {
        let end = |group| self.last_indexes.get(group).copied().unwrap_or(0);
        let mut groups = report.groups.iter();
        if groups.any(|group| group.applied_index > end(&group.group)) {
            self.has_committed.store(true, Ordering::Relaxed);
        }
    }

    /// Returns `true` if the cluster has committed an entry since this node started.
    pub(super) fn has_committed(&self) -> bool {
        self.has_committed.load(Ordering::Relaxed)
    }
}
