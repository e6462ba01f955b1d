//! Meta as the consensus layer runs it.

use std::sync::Arc;

use bytes::Bytes;
use prost::Message;
use squorum_cluster::{LogClock, MembershipSender, Stamp};
use squorum_consensus::ReplicatedState;
use squorum_meta::{
    ClusterMembership, Meta, MetaApplyResult, MetaError, Outcome, QueueChange, read,
};
use squorum_proto::meta::Entry;
use squorum_store::{Overlay, Store, StoreError};
use squorum_types::Feature;
use tokio::sync::{Notify, watch};

use super::directory::Directory;
use super::identities::IdentityCache;
use super::recent_outcomes::RecentOutcomes;

/// What an entry of the control group did. Every entry holds one command.
#[derive(Clone, Debug)]
pub(crate) struct AppliedCommand {
    pub(crate) index: u64,
    pub(crate) outcome: Outcome,
}

/// Applies entries to [`Meta`], and tells directory, controller and mover what they did.
#[derive(Debug)]
pub(crate) struct MetaState {
    meta: Meta,
    directory: Directory,
    identities: IdentityCache,
    news: News,
    recent: RecentOutcomes,
    membership: MembershipSender,
    feature_level: watch::Sender<u32>,
    log_clock: LogClock,
    changed: Vec<QueueChange>,
    applied: Vec<AppliedCommand>,
    has_new_work: bool,
    moves_changed: bool,
    new_membership: Option<ClusterMembership>,
    /// The revision.
    new_identities: Option<u64>,
}

/// What wakes those who look after meta's tasks. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct News {
    /// For the controller.
    pub(crate) work: Arc<Notify>,
    /// For the mover.
    pub(crate) moves: Arc<Notify>,
}

impl MetaState {
    pub(crate) fn open<S: Store>(
        store: &S,
        (directory, identities): (Directory, IdentityCache),
        news: News,
        recent: RecentOutcomes,
        membership: MembershipSender,
        log_clock: LogClock,
    ) -> Result<MetaState, MetaError> {
        let meta = Meta::open(store)?;
        membership.publish(read::membership(store)?);
        identities.forget(read::identity_revision(store)?);
        Ok(MetaState {
            feature_level: watch::Sender::new(feature_level(&meta)),
            meta,
            directory,
            identities,
            news,
            recent,
            membership,
            log_clock,
            changed: Vec::new(),
            applied: Vec::new(),
            has_new_work: false,
            moves_changed: false,
            new_membership: None,
            new_identities: None,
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
        };
        self.log_clock
            .applied(stamp, Feature::MonotonicLogClock.is_enabled_at(level));
        self.feature_level
            .send_if_modified(|known| std::mem::replace(known, level) != level);
    }
}

/// The feature level that all replicas follow; 1 before the cluster is founded.
fn feature_level(meta: &Meta) -> u32 {
    meta.cluster()
        .map_or(1, |cluster| cluster.feature_level.minimum)
}

impl<S: Store> ReplicatedState<S> for MetaState {
    type Outcome = AppliedCommand;

    fn apply(
        &mut self,
        index: u64,
        entry: &Bytes,
        _wants_outcome: bool,
        txn: &mut Overlay<'_, S>,
    ) -> Result<AppliedCommand, StoreError> {
        let entry = Entry::decode(entry.clone())
            .map_err(|error| StoreError::Corruption(format!("log entry: {error}")))?;
        let MetaApplyResult {
            mut outcomes,
            changed_queues,
            new_work,
            moves_changed,
            members_changed,
            identities_changed,
            ..
        } = self.meta.apply(txn, &entry).map_err(to_store_error)?;
        self.changed.extend(changed_queues);
        self.has_new_work |= new_work;
        self.moves_changed |= moves_changed;
        if members_changed {
            self.new_membership = Some(read::membership(txn)?);
        }
        if identities_changed {
            self.new_identities = Some(read::identity_revision(txn)?);
        }
        let outcome = outcomes.pop().filter(|_| outcomes.is_empty());
        let outcome = outcome
            .ok_or_else(|| StoreError::Corruption(format!("log entry {index}: not one command")))?;
        let applied = AppliedCommand { index, outcome };
        self.applied.push(applied.clone());
        Ok(applied)
    }

    fn committed(&mut self, _index: u64) {
        for change in self.changed.drain(..) {
            self.directory.forget(&change.key);
        }
        if std::mem::take(&mut self.has_new_work) {
            self.news.work.notify_one();
        }
        if std::mem::take(&mut self.moves_changed) {
            self.news.moves.notify_one();
        }
        if let Some(membership) = self.new_membership.take() {
            self.membership.publish(membership);
        }
        if let Some(revision) = self.new_identities.take() {
            self.identities.forget(revision);
        }
        self.publish_feature_level();
        self.recent.publish(self.applied.drain(..));
    }

    fn reload(&mut self, store: &S) -> Result<(), StoreError> {
        self.meta = Meta::open(store).map_err(to_store_error)?;
        self.publish_feature_level();
        self.membership.publish(read::membership(store)?);
        self.directory.clear();
        self.identities.forget(read::identity_revision(store)?);
        self.recent.clear();
        self.news.work.notify_one();
        self.news.moves.notify_one();
        Ok(())
    }
}

/// Every error of meta ends the node, as store errors do.
fn to_store_error(error: MetaError) -> StoreError {
    match error {
        MetaError::Store(error) => error,
        other => StoreError::Corruption(other.to_string()),
    }
}
