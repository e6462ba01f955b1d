use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{Command, Drop, Purge, TruncateOutbox};
use squorum_store::{Overlay, StoreError, View};
use squorum_types::{PartitionId, QueueId, ShardId};

use crate::commands;
use crate::inbox::Inbox;
use crate::shard::Shard;

/// A change that makes a salvaged shard consistent with the other groups.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Repair {
    /// Stops waiting for the transfers from `source` whose numbers are less than `below`.
    SkipIncoming {
        source: ShardId,
        below: u64,
    },
    /// Removes the pending transfers to `target`, which has already received every number less than
    /// `below`, and continues numbering from there. `gone` lists the transfers that it rejected.
    SkipOutgoing {
        target: ShardId,
        below: u64,
        gone: Vec<u64>,
    },
    Drop(QueueId),
    Purge {
        queue: QueueId,
        purge_id: u64,
    },
    /// Forgets a move task that the metadata does not contain, so that its number can be reused.
    ForgetMove(PartitionId),
}

impl Shard {
    /// Applies a repair directly, without a log entry. This must never be used on a running
    /// replica, or on one that shares its history with another replica.
    pub fn repair<V: View>(
        &mut self,
        txn: &mut Overlay<'_, V>,
        repair: &Repair,
    ) -> Result<(), StoreError> {
        self.partitions.begin_entry();
        match *repair {
            Repair::SkipIncoming { source, below } => {
                let mut inbox = Inbox::load(txn, self.keys, source)?;
                inbox.skip_to(below);
                inbox.save(txn, self.keys);
            }
            Repair::SkipOutgoing {
                target,
                below,
                ref gone,
            } => {
                let truncate = Operation::TruncateOutbox(TruncateOutbox {
                    target_shard: target.0.into(),
                    below,
                    gone: gone.clone(),
                });
                // One command removes only a limited number of transfers.
                let mut pending = u64::MAX;
                while std::mem::replace(&mut pending, self.outbox.len()) > pending {
                    self.run_directly(txn, truncate.clone())?;
                }
                self.outbox.skip_to(target, below);
            }
            Repair::Drop(QueueId(queue)) => {
                self.run_directly(txn, Operation::Drop(Drop { queue }))?
            }
            Repair::Purge { queue, purge_id } => {
                let queue = queue.0;
                self.run_directly(txn, Operation::Purge(Purge { queue, purge_id }))?;
            }
            Repair::ForgetMove(id) => {
                let partition = self.partitions.touch(txn, id, &self.limits)?;
                partition.row.move_progress = None;
            }
        }
        self.finish_entry(txn, Vec::new()).map(drop)
    }

    fn run_directly<V: View>(
        &mut self,
        txn: &mut Overlay<'_, V>,
        operation: Operation,
    ) -> Result<(), StoreError> {
        let command = Command {
            operation: Some(operation),
            ..Command::default()
        };
        commands::run_on_queues(self, txn, 0, &command, false).map(drop)
    }
}
