//! Restarts a group with one replica as its only voter, after the group has lost its majority.
//!
//! This breaks Raft's guarantees, because entries that only the lost replicas had are gone. The
//! caller must make sure that those replicas never run again.
//!
//! The new history starts like an installed snapshot, at a log ID above all earlier ones. The group
//! purges its log when it starts, so every other replica has to be rebuilt from a snapshot.

use bytes::Bytes;
use openraft::EntryPayload;
use squorum_log::LogId;
use squorum_store::{Overlay, StateStore, Store, StoreError, Txn};
use squorum_types::{GroupId, NodeId};

use crate::codec::{self, AppliedState};
use crate::entry_log::{EntryLog, READ_BYTES_MAX, durably, from_log};
use crate::error::StartError;
use crate::raft_types::{Membership, RaftVote, StoredMembership};
use crate::rows::{StoredState, applied_key, installed_key};

/// The restart of a replica that has been shut down. Call the methods in the order in which they
/// are declared. After a crash before the last one has returned, start again with the first.
#[derive(Clone, Copy, Debug)]
pub struct ForcedRestart {
    pub group: GroupId,
    pub node: NodeId,
    /// The start of the new history. Its term and its index must exceed those of every earlier entry.
    pub position: LogId,
}

impl ForcedRestart {
    /// Durably moves the replica to the new term. This also syncs its log.
    pub async fn enter_term(&self, log: &dyn EntryLog) -> Result<(), StartError> {
        let known = log.state(self.group).vote;
        let known = known.as_deref().map(codec::decode_vote).transpose()?;
        let vote = known.filter(|known| known.leader_id.term >= self.position.term);
        let vote = vote.unwrap_or_else(|| RaftVote::new(self.position.term, self.node.0));
        let saved = durably(|done| log.save_vote(self.group, codec::encode_vote(&vote), done));
        saved.await.map_err(|error| self.failed(&error))
    }

    /// Passes every proposal that has not been applied yet to `apply`. This includes those that are
    /// not known to be committed, because the lost leader may have acknowledged them. Blocks.
    pub fn apply_log(
        &self,
        log: &dyn EntryLog,
        store: &StateStore,
        mut apply: impl FnMut(Bytes, &mut Overlay<'_, StateStore>) -> Result<(), StoreError>,
    ) -> Result<(), StartError> {
        let mut applied = StoredState::read(store, self.group)?.applied;
        let last = log.state(self.group).last.map(from_log);
        while applied.log_id < last {
            let next = applied.log_id.map_or(0, |id| id.index() + 1);
            let entries = log.read(self.group, next..u64::MAX, READ_BYTES_MAX);
            let entries = entries.map_err(|error| self.failed(&error))?;
            if entries.first().is_none_or(|entry| entry.id.index != next) {
                return Err(self.failed(&format!("log entry {next} is missing")));
            }
            let mut txn = Overlay::new(store);
            for entry in entries {
                let entry = codec::entry::decode(entry)?;
                applied.log_id = Some(entry.log_id);
                match entry.payload {
                    EntryPayload::Normal(command) => apply(codec::entry::body(&command), &mut txn)?,
                    EntryPayload::Membership(membership) => {
                        applied.membership = StoredMembership::new(applied.log_id, membership);
                    }
                    EntryPayload::Blank => {}
                }
            }
            txn.put_bytes(applied_key(self.group), codec::encode_applied(&applied));
            txn.commit()?;
        }
        Ok(())
    }

    /// Makes the node the only voter, atomically with the writes of `repair`. Blocks until the result
    /// is durable.
    pub fn finish(
        &self,
        store: &StateStore,
        repair: impl FnOnce(&mut Overlay<'_, StateStore>) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let log_id = Some(from_log(self.position));
        let voters = Membership::new_with_defaults(vec![[self.node.0].into()], []);
        let membership = StoredMembership::new(log_id, voters);
        let applied = codec::encode_applied(&AppliedState { log_id, membership });
        let mut txn = Overlay::new(store);
        repair(&mut txn)?;
        txn.put_bytes(applied_key(self.group), applied.clone());
        txn.put_bytes(installed_key(self.group), applied);
        txn.commit()?;
        squorum_store::wait_for_space(|| store.flush())
    }

    fn failed(&self, reason: &dyn std::fmt::Display) -> StartError {
        StartError::Raft {
            group: self.group,
            reason: reason.to_string(),
        }
    }
}
