//! The entry that a proposer is gathering, and when it may go under way.

use squorum_cluster::Stamp;
use squorum_consensus::EntryBuffer;
use tokio::sync::oneshot;

use super::batch::{Batch, Submitted, SubmittedBatch};
use super::entry::{self, ENTRY_BYTES_MAX, ENTRY_COMMANDS_MAX};
use crate::replicas::ReceivePermit;

/// Entries under way at once. Two keep the disk and the apply thread busy together.
const ENTRIES_IN_FLIGHT_MAX: usize = 2;
/// An entry with this many commands goes under way beside another one: more commands would hardly lower
/// the cost of each.
const LARGE_COMMANDS: usize = 64;
const LARGE_BYTES: usize = 64 * 1024;

/// A batch that was admitted to an entry.
pub(crate) struct Admitted {
    /// One for each command; `Some` for those that are answered without being proposed.
    pub(crate) answers: Vec<Option<Submitted>>,
    pub(crate) reply: oneshot::Sender<SubmittedBatch>,
    /// Rights to the messages that its receives are for; given up when the entry is applied.
    pub(crate) _claims: Vec<ReceivePermit>,
}

/// Whether a batch takes much of an entry's room.
pub(crate) fn is_large(batch: &Batch) -> bool {
    bytes(batch) >= LARGE_BYTES
}

fn bytes(batch: &Batch) -> usize {
    batch.commands.iter().map(|command| command.len()).sum()
}

#[derive(Default)]
pub(crate) struct Draft {
    batches: Vec<Batch>,
    commands: usize,
    bytes: usize,
    admitted: Vec<Admitted>,
}

impl Draft {
    /// Whether another batch may join.
    pub(crate) fn has_room(&self) -> bool {
        self.has_room_for_commands() && self.bytes < ENTRY_BYTES_MAX
    }

    pub(crate) fn push(&mut self, batch: Batch, admitted: Admitted) {
        self.commands += batch.commands.len();
        self.bytes += bytes(&batch);
        self.batches.push(batch);
        self.admitted.push(admitted);
    }

    /// Whether a small batch may join, however many bytes there are.
    pub(crate) fn has_room_for_commands(&self) -> bool {
        self.commands < ENTRY_COMMANDS_MAX
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.admitted.is_empty()
    }

    pub(crate) fn commands(&self) -> usize {
        self.commands
    }

    /// Whether it is better proposed now than after an entry that is under way.
    pub(crate) fn may_go_beside(&self, pending: usize) -> bool {
        let is_large = self.commands >= LARGE_COMMANDS || self.bytes >= LARGE_BYTES;
        match pending {
            0 => !self.admitted.is_empty(),
            _ => is_large && pending < ENTRIES_IN_FLIGHT_MAX,
        }
    }

    /// The entry's bytes, stamped with the time, and who waits for its outcomes.
    pub(crate) fn encode(self, stamp: Stamp, first_stamp: bool) -> (EntryBuffer, Vec<Admitted>) {
        (
            entry::encode(&self.batches, stamp, first_stamp),
            self.admitted,
        )
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    fn draft(commands: usize, bytes: usize) -> Draft {
        let mut draft = Draft::default();
        if commands > 0 {
            let batch = Batch {
                commands: vec![Bytes::from(vec![0; bytes]); commands],
                ..Batch::default()
            };
            let admitted = Admitted {
                answers: Vec::new(),
                reply: oneshot::channel().0,
                _claims: Vec::new(),
            };
            draft.push(batch, admitted);
        }
        draft
    }

    #[test]
    fn only_a_large_entry_goes_beside_another_one() {
        assert!(!draft(0, 0).may_go_beside(0));
        assert!(draft(1, 1).may_go_beside(0));
        assert!(!draft(LARGE_COMMANDS - 1, 1).may_go_beside(1));
        assert!(draft(LARGE_COMMANDS, 1).may_go_beside(1));
        assert!(draft(1, LARGE_BYTES).may_go_beside(1));
        assert!(!draft(LARGE_COMMANDS, 1).may_go_beside(ENTRIES_IN_FLIGHT_MAX));
    }
}
