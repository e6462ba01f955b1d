//! Applies committed entries on the group's apply thread.
//!
//! Invariants:
//! 1. Consecutive entries are written through one [`Overlay`] and committed atomically, together
//!    with the new applied state.
//! 2. No effect of an entry is visible before that commit. Afterwards, the applier calls
//!    [`ReplicatedState::committed`], publishes the applied index and responds to the proposers, in
//!    that order.
//! 3. No entry is applied after a failure. The job returns the error, and openraft stops the group.

use std::sync::Arc;
use std::vec;

use openraft::EntryPayload;
use openraft::storage::ApplyResponder;
use squorum_store::{Overlay, StateStore, StoreError, Txn};
use squorum_types::GroupId;

use super::{Committed, Job, PublishedState, ReplicatedState, Worker};
use crate::codec;
use crate::raft_types::{Reply, StoredMembership, TypeConfig};
use crate::rows::applied_key;
use crate::snapshot::{SnapshotData, SnapshotError, SnapshotStore};

/// Size at which a transaction is committed although its batch has more entries. A small entry can
/// write a great deal, for example by copying a message to many queues.
const TRANSACTION_BYTES_MAX: usize = 8 << 20;

pub(crate) struct Applier<R> {
    pub(crate) group: GroupId,
    pub(crate) store: StateStore,
    pub(crate) state: R,
    pub(crate) published_state: Arc<PublishedState>,
    pub(crate) snapshots: Arc<dyn SnapshotStore>,
}

impl<R: ReplicatedState> Worker for Applier<R> {
    fn work(&mut self, job: Job) -> bool {
        let published_state = Arc::clone(&self.published_state);
        let _writer = published_state.writer.lock();
        // Send errors are ignored, because the receiver is dropped when the group shuts down.
        match job {
            Job::Apply { batch, done } => {
                let result = self.apply(batch);
                let succeeded = result.is_ok();
                let _ = done.send(result);
                succeeded
            }
            Job::Install { snapshot, done } => {
                let result = self.install(snapshot);
                let succeeded = result.is_ok();
                let _ = done.send(result);
                succeeded
            }
        }
    }
}

impl<R: ReplicatedState> Applier<R> {
    fn apply(&mut self, batch: Vec<Committed>) -> Result<(), StoreError> {
        let mut entries = batch.into_iter();
        while entries.len() > 0 {
            self.apply_transaction(&mut entries)?;
        }
        Ok(())
    }

    /// Applies and commits the first of `entries`, and as many more as fit in one transaction.
    fn apply_transaction(
        &mut self,
        entries: &mut vec::IntoIter<Committed>,
    ) -> Result<(), StoreError> {
        let mut applied = self.published_state.applied();
        let mut txn = Overlay::new(&self.store);
        let mut replies: Vec<(ApplyResponder<TypeConfig>, Reply)> =
            Vec::with_capacity(entries.len());
        let mut last_index = 0;
        while txn.bytes() < TRANSACTION_BYTES_MAX
            && let Some((entry, responder)) = entries.next()
        {
            (applied.log_id, last_index) = (Some(entry.log_id), entry.log_id.index());
            let reply = match entry.payload {
                EntryPayload::Blank => Reply::none(),
                EntryPayload::Membership(membership) => {
                    applied.membership = StoredMembership::new(Some(entry.log_id), membership);
                    Reply::none()
                }
                EntryPayload::Normal(command) => {
                    let body = codec::entry::body(&command);
                    let wants_outcome = responder.is_some();
                    Reply::new(self.state.apply(
                        entry.log_id.index(),
                        &body,
                        wants_outcome,
                        &mut txn,
                    )?)
                }
            };
            if let Some(responder) = responder {
                replies.push((responder, reply));
            }
        }
        self.state.committing(&txn)?;
        txn.put_bytes(applied_key(self.group), codec::encode_applied(&applied));
        txn.commit()?;
        self.state.committed(last_index);
        self.published_state.publish(applied);
        for (responder, reply) in replies {
            responder.send(reply);
        }
        Ok(())
    }

    /// Atomically replaces all of the group's rows, including its applied state, with the snapshot.
    fn install(&mut self, snapshot: SnapshotData) -> Result<(), SnapshotError> {
        let (header, rows) = self.snapshots.prepare(snapshot)?;
        rows.replace()?;
        self.state.reload(&self.store)?;
        if let Some(id) = &header.applied.log_id {
            self.state.committed(id.index());
        }
        self.published_state.publish(header.applied);
        Ok(())
    }
}
