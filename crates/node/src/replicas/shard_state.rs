//! Connects the shard state machine to the consensus layer.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use prost::Message;
use squorum_cluster::{DigestAt, LogClock, Stamp};
use squorum_consensus::ReplicatedState;
use squorum_proto::queue::Entry;
use squorum_queue::{
    CommandOutcome, Discards, Limits, PartitionStatus, Shard, ShardApplyResult, read_statuses,
    read_wall_clock_statuses,
};
use squorum_store::{Key, Overlay, StateStore, StoreError, View};
use squorum_types::{Feature, PartitionId, ShardId, Timestamp};
use tokio::sync::watch;

use super::GroupParts;
use super::arrivals::Arrivals;
use super::digests::Digests;
use super::incidents::Incidents;
use super::load::LoadMeter;
use super::readiness::ReadinessIndex;
use crate::damage::Damage;
use crate::metrics::NodeMetrics;
use crate::quotas::Meter;

/// The outcomes of the commands in an entry, in the same order as the commands.
pub(crate) type Outcomes = Vec<CommandOutcome>;

/// Applies entries to a [`Shard`] and updates the readiness index with the results.
#[derive(Debug)]
pub(crate) struct ShardState {
    id: ShardId,
    limits: Limits,
    shard: Shard,
    readiness: ReadinessIndex,
    digests: Digests,
    log_clock: LogClock,
    metrics: Arc<NodeMetrics>,
    /// Tracks the size of stored messages. This is `None` unless a storage quota is configured.
    meter: Option<Meter>,
    /// Number of messages in the outbox.
    transfers: watch::Sender<u64>,
    pending_copies: watch::Sender<BTreeMap<ShardId, u64>>,
    arrivals: Arrivals,
    incidents: Incidents,
    load: LoadMeter,
    feature_level: watch::Sender<u32>,
    damage: Arc<Damage>,
    /// The stubs that the entries since the last commit have met.
    stubs: Vec<Key>,
    /// The partition status changes that result from entries that have been applied but not yet
    /// committed to the state store.
    statuses: Vec<(PartitionId, Option<PartitionStatus>)>,
    /// The statuses that `statuses` applies to, if a restore has replaced all partitions since the
    /// last commit.
    replaced: Option<Vec<(PartitionId, PartitionStatus)>>,
}

impl ShardState {
    pub(crate) fn open(
        parts: &GroupParts,
        id: ShardId,
        readiness: ReadinessIndex,
        digests: Digests,
        log_clock: LogClock,
    ) -> Result<ShardState, StoreError> {
        let (store, limits) = (&parts.store, parts.limits.clone());
        let shard = Shard::open(store, id, limits.clone())?;
        publish_stored(store, id, &shard, &readiness)?;
        let stored_bytes = parts.quotas.stored_bytes.as_ref();
        let meter = stored_bytes.map(|it| Meter::start(it, store, id));
        Ok(ShardState {
            transfers: watch::Sender::new(shard.pending_transfers()),
            pending_copies: watch::Sender::new(shard.pending_copies().clone()),
            arrivals: Arrivals::default(),
            incidents: Incidents::default(),
            load: LoadMeter::default(),
            feature_level: watch::Sender::new(shard.feature_level()),
            id,
            limits,
            shard,
            readiness,
            digests,
            log_clock,
            metrics: Arc::clone(&parts.metrics),
            meter: meter.transpose()?,
            damage: Arc::clone(&parts.damage),
            stubs: Vec::new(),
            statuses: Vec::new(),
            replaced: None,
        })
    }

    pub(crate) fn watch_transfers(&self) -> watch::Receiver<u64> {
        self.transfers.subscribe()
    }

    pub(crate) fn watch_pending_copies(&self) -> watch::Receiver<BTreeMap<ShardId, u64>> {
        self.pending_copies.subscribe()
    }

    pub(crate) fn incidents(&self) -> Incidents {
        self.incidents.clone()
    }

    pub(crate) fn load(&self) -> LoadMeter {
        self.load.clone()
    }

    pub(crate) fn arrivals(&self) -> Arrivals {
        self.arrivals.clone()
    }

    pub(crate) fn watch_feature_level(&self) -> watch::Receiver<u32> {
        self.feature_level.subscribe()
    }

    fn publish_state(&self) {
        let stamp = Stamp {
            now: self.shard.clock(),
            wall_ahead_ms: self.shard.wall_ahead_ms(),
            clock_restore: self.shard.clock_restore(),
        };
        self.log_clock.applied(
            stamp,
            Feature::MonotonicLogClock.is_enabled_at(self.shard.feature_level()),
        );
        let (waiting, level) = (self.shard.pending_transfers(), self.shard.feature_level());
        self.transfers
            .send_if_modified(|known| std::mem::replace(known, waiting) != waiting);
        if *self.pending_copies.borrow() != *self.shard.pending_copies() {
            (self.pending_copies).send_replace(self.shard.pending_copies().clone());
        }
        for (target, below) in self.shard.transfers_settled() {
            self.arrivals.record(target, below);
        }
        self.feature_level
            .send_if_modified(|known| std::mem::replace(known, level) != level);
    }
}

fn publish_stored(
    store: &StateStore,
    id: ShardId,
    shard: &Shard,
    readiness: &ReadinessIndex,
) -> Result<(), StoreError> {
    let statuses = stored_statuses(store, id, shard)?;
    readiness.replace(statuses, shard.has_background_work());
    Ok(())
}

fn stored_statuses<V: View>(
    view: &V,
    id: ShardId,
    shard: &Shard,
) -> Result<Vec<(PartitionId, PartitionStatus)>, StoreError> {
    match shard.is_incomplete() {
        true => Ok(Vec::new()),
        false => read_statuses(view, id),
    }
}

impl ReplicatedState for ShardState {
    type Outcome = Outcomes;

    fn apply(
        &mut self,
        index: u64,
        entry: &Bytes,
        wants_outcome: bool,
        txn: &mut Overlay<'_, StateStore>,
    ) -> Result<Outcomes, StoreError> {
        // An entry that cannot be decoded is a fatal error, because skipping it would make the
        // replicas diverge.
        let entry = Entry::decode(entry.clone()).map_err(|error| {
            StoreError::Corruption(format!("could not decode log entry {index}: {error}"))
        })?;
        let wall_ahead_ms = self.shard.wall_ahead_ms();
        let ShardApplyResult {
            outcomes,
            statuses,
            discards,
            expired,
            stubs,
            is_replaced,
            ..
        } = self.shard.apply(txn, &entry, wants_outcome)?;
        if is_replaced {
            self.statuses.clear();
            self.incidents.clear();
            self.replaced = Some(stored_statuses(txn, self.id, &self.shard)?);
        } else if self.shard.wall_ahead_ms() != wall_ahead_ms && !self.shard.is_incomplete() {
            // The offset between the log clock and the wall clock has changed. Scheduled messages
            // and pauses follow the wall clock, so we have to recompute when they are due.
            let waiting = read_wall_clock_statuses(txn, self.id)?;
            let waiting = waiting.into_iter();
            self.statuses
                .extend(waiting.map(|(partition, status)| (partition, Some(status))));
        }
        if wants_outcome {
            self.load.record(self.id, &entry);
        }
        if wants_outcome && discards != Discards::default() {
            *self.metrics.discards.lock() += discards;
        }
        let wall = self
            .shard
            .clock()
            .0
            .saturating_add_signed(self.shard.wall_ahead_ms());
        self.incidents.record_expiries(&expired, Timestamp(wall));
        self.incidents.record_deliveries(&outcomes);
        self.statuses.extend(statuses);
        self.stubs.extend(stubs);
        self.metrics.commands_applied.add(outcomes.len() as u64);
        let digest = self.shard.digest();
        self.digests.applied(DigestAt { index, digest });
        Ok(outcomes)
    }

    fn committing(&mut self, txn: &Overlay<'_, StateStore>) -> Result<(), StoreError> {
        self.meter
            .as_ref()
            .map_or(Ok(()), |meter| meter.record(txn))
    }

    fn committed(&mut self, index: u64) {
        let digest = self.shard.digest();
        self.digests.committed(DigestAt { index, digest });
        for key in self.stubs.drain(..) {
            self.damage.add_stub(key.into());
        }
        if let Some(statuses) = self.replaced.take() {
            // Update the log clock first, so that the new timers are not compared with the old one.
            self.publish_state();
            self.readiness.replace(statuses, false);
        }
        let statuses = std::mem::take(&mut self.statuses);
        self.readiness
            .update(statuses, self.shard.has_background_work());
        self.publish_state();
    }

    fn reload(&mut self, store: &StateStore) -> Result<(), StoreError> {
        self.shard = Shard::open(store, self.id, self.limits.clone())?;
        self.statuses.clear();
        if let Some(meter) = &mut self.meter {
            meter.restart(store)?;
        }
        self.publish_state();
        publish_stored(store, self.id, &self.shard, &self.readiness)
    }
}
