//! Applies log entries to the metadata.
//!
//! Invariants:
//!
//! 1. The log clock never decreases. An entry advances it by at most
//!    [`LOG_CLOCK_STEP_MS_MAX`](squorum_types::LOG_CLOCK_STEP_MS_MAX), except for the first entry
//!    in the log and the first entry that a new leader stamps.
//! 2. Entries are applied atomically. On error, nothing is written and `Meta` is unchanged.
//! 3. The in-memory state always matches the stored rows, so a reopened `Meta` behaves identically.
//! 4. Queue IDs increase and are never reused.
//! 5. A name refers to at most one queue, and that queue has not been deleted.
//! 6. Every work item has at least one pending shard, and the row of its queue exists.
//! 7. While a call is retained, it takes effect at most once, regardless of retries by nodes or
//!    clients.

use squorum_proto::meta as proto;
use squorum_store::{Overlay, Txn, View, chain_digest};
use squorum_types::{Feature, Timestamp, log_clock_after};

use crate::backup::Repair;
use crate::command::context::{Context, State};
use crate::command::deleted_names;
use crate::{Cluster, FEATURE_LEVEL, MetaApplyResult, MetaError, apply, calls, keys, rows};

/// The state machine of the metadata group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Meta {
    state: State,
    cluster: Option<Cluster>,
    digest: u64,
}

impl Meta {
    /// Loads the state from `view`. An empty view yields the initial state.
    pub fn open<V: View>(view: &V) -> Result<Meta, MetaError> {
        let state = State::read(view)?;
        let cluster = rows::get_cluster(view)?;
        if let Some(cluster) = &cluster {
            cluster.feature_level.check(FEATURE_LEVEL)?;
        }
        let digest: Option<proto::DigestRow> = rows::get(view, &keys::digest())?;
        Ok(Meta {
            state,
            cluster,
            digest: digest.unwrap_or_default().digest,
        })
    }

    /// Applies one log entry.
    ///
    /// # Errors
    ///
    /// Fails if this version does not support the entry or if the store returns an error. In both
    /// cases nothing is written, and the node must stop.
    pub fn apply<T: Txn>(
        &mut self,
        txn: &mut T,
        entry: &proto::Entry,
    ) -> Result<MetaApplyResult, MetaError> {
        let mut state = self.state;
        state.clock = log_clock_after(state.clock, Timestamp(entry.now_ms), entry.first_stamp);
        let cluster = self.cluster.as_ref();
        if cluster.is_some_and(|cluster| cluster.feature_level.has(Feature::MonotonicLogClock)) {
            state.wall_ahead_ms = entry.wall_ahead_ms;
        }
        self.transact(txn, state, |context| {
            for command in &entry.commands {
                let outcome = apply::apply(context, command)?;
                context.applied.outcomes.push(outcome);
            }
            deleted_names::sweep(context)?;
            Ok(calls::sweep(context)?)
        })
    }

    /// Applies a repair directly, without a log entry. This must never be used on a replica.
    pub fn repair<T: Txn>(&mut self, txn: &mut T, repair: &Repair) -> Result<(), MetaError> {
        let repaired = self.transact(txn, self.state, |context| repair.apply(context));
        repaired.map(drop)
    }

    /// Runs `change`, starting from `state`, and saves the result unless it fails.
    fn transact<T: Txn>(
        &mut self,
        txn: &mut T,
        state: State,
        change: impl FnOnce(&mut Context<'_, T>) -> Result<(), MetaError>,
    ) -> Result<MetaApplyResult, MetaError> {
        // Collect the writes in a separate overlay, so that we can compute their digest and
        // discard them if the change fails.
        let mut context = Context {
            txn: Overlay::new(&*txn),
            state,
            cluster: self.cluster.clone(),
            applied: MetaApplyResult::default(),
        };
        change(&mut context)?;
        let after = self.finish(&mut context);
        let Context {
            txn: writes,
            applied,
            ..
        } = context;
        for write in writes.into_batch() {
            txn.write(write);
        }
        *self = after;
        Ok(applied)
    }

    /// Writes the state row and the digest row, and returns the new in-memory state.
    fn finish<V: View>(&self, context: &mut Context<'_, V>) -> Meta {
        let state = context.state;
        state.write(&mut context.txn);
        let digest = chain_digest(self.digest, context.txn.take_entry_digest());
        rows::put(
            &mut context.txn,
            keys::digest(),
            &proto::DigestRow { digest },
        );
        Meta {
            state,
            cluster: context.cluster.take(),
            digest,
        }
    }

    /// Returns the current value of the log clock.
    pub fn clock(&self) -> Timestamp {
        self.state.clock
    }

    /// Returns how far the cluster's wall clock was ahead of the log clock when the last entry was
    /// applied.
    pub fn wall_ahead_ms(&self) -> i64 {
        self.state.wall_ahead_ms
    }

    /// Returns a running hash of the writes of all entries. All replicas have the same digest at
    /// the same log index.
    pub fn digest(&self) -> u64 {
        self.digest
    }

    /// Returns the ID that the next new queue will receive.
    pub fn next_queue_id(&self) -> u64 {
        self.state.next_queue_id
    }

    /// Returns the cluster's configuration, or `None` if the cluster has not been bootstrapped.
    pub fn cluster(&self) -> Option<&Cluster> {
        self.cluster.as_ref()
    }
}
