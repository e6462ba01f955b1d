//! Connects the metadata state machine to the consensus layer.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use prost::Message;
use squorum_cluster::{LogClock, MembershipSender, Stamp};
use squorum_consensus::ReplicatedState;
use squorum_meta::{
    ClusterMembership, Meta, MetaApplyResult, MetaError, Outcome, QueueChange, RestoreState, read,
};
use squorum_proto::meta::Entry;
use squorum_store::{Overlay, StateStore, StoreError};
use squorum_types::Feature;
use tokio::sync::{Notify, watch};

use super::directory::Directory;
use super::identities::IdentityCache;
use super::recent_outcomes::RecentOutcomes;
use crate::quotas::MetadataUsage;
use crate::restore_fence::RestoreFence;

/// The outcome of a metadata command, with the index of its entry and its call ID.
#[derive(Clone, Debug)]
pub(crate) struct AppliedCommand {
    pub(crate) index: u64,
    pub(crate) call_id: Vec<u8>,
    pub(crate) outcome: Outcome,
}

/// Applies log entries to the [`Meta`] state machine, then notifies the caches and background
/// workers that are affected by the changes.
#[derive(Debug)]
pub(crate) struct MetaState {
    meta: Meta,
    directory: Directory,
    identities: IdentityCache,
    usage: Option<Arc<MetadataUsage>>,
    notifiers: TaskNotifiers,
    recent: RecentOutcomes,
    membership: MembershipSender,
    feature_level: watch::Sender<u32>,
    log_clock: LogClock,
    changed: Vec<QueueChange>,
    applied: Vec<AppliedCommand>,
    has_new_work: bool,
    moves_changed: bool,
    partitions_added: bool,
    new_membership: Option<ClusterMembership>,
    /// The new identity revision, if identities have changed since the last commit.
    new_identities: Option<u64>,
    fence: RestoreFence,
    new_restore: Option<RestoreState>,
}

/// Notifiers that wake the workers responsible for metadata tasks. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct TaskNotifiers {
    /// A counter that increases whenever the metadata may have changed.
    pub(crate) state_version: Arc<AtomicU64>,
    /// Wakes the controller, which propagates queue changes to the shards, when it has new work.
    pub(crate) work: Arc<Notify>,
    /// Wakes the worker that runs move tasks whenever one of those tasks changes.
    pub(crate) moves: Arc<Notify>,
    /// Wakes the waiting long polls when a queue gains partitions.
    pub(crate) routing: watch::Sender<()>,
}

impl MetaState {
    pub(crate) fn open(
        store: &StateStore,
        (directory, identities, usage): (Directory, IdentityCache, Option<Arc<MetadataUsage>>),
        notifiers: TaskNotifiers,
        recent: RecentOutcomes,
        membership: MembershipSender,
        log_clock: LogClock,
        fence: RestoreFence,
    ) -> Result<MetaState, MetaError> {
        let meta = Meta::open(store)?;
        membership.publish(read::membership(store)?);
        identities.invalidate(read::record_revision(store)?);
        usage.iter().try_for_each(|usage| usage.load(store))?;
        fence.publish(&RestoreState::read(store)?);
        fence.adopt(fence.last_finished().number);
        Ok(MetaState {
            feature_level: watch::Sender::new(feature_level(&meta)),
            meta,
            directory,
            identities,
            usage,
            notifiers,
            recent,
            membership,
            log_clock,
            changed: Vec::new(),
            applied: Vec::new(),
            has_new_work: false,
            moves_changed: false,
            partitions_added: false,
            new_membership: None,
            new_identities: None,
            fence,
            new_restore: None,
        })
    }

    pub(crate) fn watch_feature_level(&self) -> watch::Receiver<u32> {
        self.feature_level.subscribe()
    }

    fn publish_feature_level(&self) {
        let level = feature_level(&self.meta);
        let stamp = Stamp {
            now: self.meta.clock(),
            wall_ahead_ms: self.meta.wall_ahead_ms(),
            clock_restore: 0,
        };
        self.log_clock
            .applied(stamp, Feature::MonotonicLogClock.is_enabled_at(level));
        self.feature_level
            .send_if_modified(|known| std::mem::replace(known, level) != level);
    }
}

/// Returns the cluster's feature level, or 1 if the cluster has not been bootstrapped yet.
fn feature_level(meta: &Meta) -> u32 {
    meta.cluster()
        .map_or(1, |cluster| cluster.feature_level.minimum)
}

impl ReplicatedState for MetaState {
    /// The index of the entry, by which its outcomes are found in [`RecentOutcomes`].
    type Outcome = u64;

    fn apply(
        &mut self,
        index: u64,
        entry: &Bytes,
        _wants_outcome: bool,
        txn: &mut Overlay<'_, StateStore>,
    ) -> Result<u64, StoreError> {
        let entry = Entry::decode(entry.clone()).map_err(|error| {
            StoreError::Corruption(format!("could not decode log entry {index}: {error}"))
        })?;
        let MetaApplyResult {
            outcomes,
            changed_queues,
            new_work,
            moves_changed,
            partitions_added,
            members_changed,
            records_changed,
            restore_changed,
            ..
        } = self.meta.apply(txn, &entry).map_err(to_store_error)?;
        self.changed.extend(changed_queues);
        self.has_new_work |= new_work;
        self.moves_changed |= moves_changed;
        self.partitions_added |= partitions_added;
        if members_changed {
            self.new_membership = Some(read::membership(txn)?);
        }
        if records_changed {
            self.new_identities = Some(read::record_revision(txn)?);
        }
        if restore_changed {
            self.new_restore = Some(RestoreState::read(txn)?);
        }
        for (command, outcome) in entry.commands.iter().zip(outcomes) {
            self.applied.push(AppliedCommand {
                index,
                call_id: command.call_id.to_vec(),
                outcome,
            });
        }
        Ok(index)
    }

    fn committing(&mut self, txn: &Overlay<'_, StateStore>) -> Result<(), StoreError> {
        self.usage.iter().try_for_each(|usage| usage.record(txn))
    }

    fn committed(&mut self, _index: u64) {
        self.notifiers.state_version.fetch_add(1, Ordering::Release);
        for change in self.changed.drain(..) {
            self.directory.invalidate(&change.key);
        }
        if std::mem::take(&mut self.has_new_work) {
            self.notifiers.work.notify_one();
        }
        if std::mem::take(&mut self.moves_changed) {
            self.notifiers.moves.notify_one();
        }
        if std::mem::take(&mut self.partitions_added) {
            self.notifiers.routing.send_replace(());
        }
        if let Some(membership) = self.new_membership.take() {
            self.membership.publish(membership);
        }
        if let Some(revision) = self.new_identities.take() {
            self.identities.invalidate(revision);
        }
        if let Some(restore) = self.new_restore.take() {
            self.directory.clear();
            self.notifiers.work.notify_one();
            self.fence.publish(&restore);
        }
        self.publish_feature_level();
        self.recent.publish(self.applied.drain(..));
    }

    fn reload(&mut self, store: &StateStore) -> Result<(), StoreError> {
        self.meta = Meta::open(store).map_err(to_store_error)?;
        self.notifiers.state_version.fetch_add(1, Ordering::Release);
        self.publish_feature_level();
        self.membership.publish(read::membership(store)?);
        self.directory.clear();
        self.identities.invalidate(read::record_revision(store)?);
        self.fence.publish(&RestoreState::read(store)?);
        self.usage.iter().try_for_each(|usage| usage.load(store))?;
        self.recent.clear();
        self.notifiers.work.notify_one();
        self.notifiers.moves.notify_one();
        self.notifiers.routing.send_replace(());
        Ok(())
    }
}

/// Converts a metadata error into a store error. Both are fatal to the node.
fn to_store_error(error: MetaError) -> StoreError {
    match error {
        MetaError::Store(error) => error,
        other => StoreError::Corruption(other.to_string()),
    }
}
