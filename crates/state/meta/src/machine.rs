//! Meta applies entries.
//!
//! Invariants:
//! 1. The clock never goes back, and goes forward by at most [`LOG_CLOCK_STEP_MS_MAX`](squorum_types::LOG_CLOCK_STEP_MS_MAX) an entry, except
//!    by a leader's first stamp and at the very first entry.
//! 2. An entry is applied whole or not at all: an error leaves neither writes nor a changed `Meta`.
//! 3. What is in memory equals the rows, so that a `Meta` opened over them goes on the same way.
//! 4. Queue ids rise and are never used again.
//! 5. A name leads to at most one queue, which is not dropping.
//! 6. Every row of work waits for at least one shard, and its queue's row exists.
//! 7. A call takes effect at most once while it is remembered, however often a node proposes it and
//!    a client makes it.

use squorum_proto::meta as proto;
use squorum_store::{Overlay, Txn, View, chain_digest};
use squorum_types::{Feature, Timestamp, log_clock_after};

use crate::context::{Context, State};
use crate::{
    Cluster, FEATURE_LEVEL, MetaApplyResult, MetaError, apply, calls, deleted_names, keys, rows,
};

/// The format of all rows; a program refuses to open a state that has another.
const FORMAT: u32 = 1;

/// The control group's state machine over the rows of its key range.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Meta {
    state: State,
    cluster: Option<Cluster>,
    digest: u64,
}

impl Meta {
    /// Goes on where the rows of `view` stand; with none, before the first entry.
    pub fn open<V: View>(view: &V) -> Result<Meta, MetaError> {
        let state: Option<proto::StateRow> = rows::get(view, &keys::state())?;
        let state = state.unwrap_or(proto::StateRow {
            format: FORMAT,
            clock_ms: 0,
            next_queue_id: 1,
            deleted_floor_ms: 0,
            first_call: 0,
            next_call: 0,
            wall_ahead_ms: 0,
            first_attempt: 0,
            next_attempt: 0,
        });
        if state.format != FORMAT {
            return Err(MetaError::UnknownFormat {
                format: state.format,
                known: FORMAT,
            });
        }
        let cluster = rows::get_cluster(view)?;
        if let Some(cluster) = &cluster {
            cluster.feature_level.check(FEATURE_LEVEL)?;
        }
        let digest: Option<proto::DigestRow> = rows::get(view, &keys::digest())?;
        Ok(Meta {
            state: State {
                clock: Timestamp(state.clock_ms),
                wall_ahead_ms: state.wall_ahead_ms,
                next_queue_id: state.next_queue_id,
                deleted_floor: Timestamp(state.deleted_floor_ms),
                first_call: state.first_call,
                next_call: state.next_call,
                first_attempt: state.first_attempt,
                next_attempt: state.next_attempt,
            },
            cluster,
            digest: digest.unwrap_or_default().digest,
        })
    }

    /// Applies one entry of the group's log. Fails on an entry that this program does not know, and
    /// when the store fails: then nothing was written and the node must stop.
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
        // Its own overlay: it digests the entry's writes and forgets them if the entry fails.
        let mut context = Context {
            txn: Overlay::new(&*txn),
            state,
            cluster: self.cluster.clone(),
            applied: MetaApplyResult::default(),
        };
        for command in &entry.commands {
            let outcome = apply::apply(&mut context, command)?;
            context.applied.outcomes.push(outcome);
        }
        deleted_names::sweep(&mut context)?;
        calls::sweep(&mut context)?;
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

    /// Writes what every entry writes.
    fn finish<V: View>(&self, context: &mut Context<'_, V>) -> Meta {
        let state = context.state;
        let row = proto::StateRow {
            format: FORMAT,
            clock_ms: state.clock.0,
            next_queue_id: state.next_queue_id,
            deleted_floor_ms: state.deleted_floor.0,
            first_call: state.first_call,
            next_call: state.next_call,
            wall_ahead_ms: state.wall_ahead_ms,
            first_attempt: state.first_attempt,
            next_attempt: state.next_attempt,
        };
        rows::put(&mut context.txn, keys::state(), &row);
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

    /// Time by the log.
    pub fn clock(&self) -> Timestamp {
        self.state.clock
    }

    /// How far the members' wall clock is ahead of the log's time, as the last entry said.
    pub fn wall_ahead_ms(&self) -> i64 {
        self.state.wall_ahead_ms
    }

    /// Chained over the writes of every entry: equal on all replicas at equal indexes.
    pub fn digest(&self) -> u64 {
        self.digest
    }

    /// `None` until the cluster is founded.
    pub fn cluster(&self) -> Option<&Cluster> {
        self.cluster.as_ref()
    }
}
