//! Collects batches into a log entry and decides when the entry should be proposed.

use squorum_cluster::Stamp;
use squorum_consensus::EntryBuffer;
use tokio::sync::oneshot;

use super::batch::{Batch, CommandResponse, SubmittedBatch};
use super::entry::{self, ENTRY_BYTES_MAX, ENTRY_COMMANDS_MAX};
use super::pacer::Pace;
use crate::replicas::ReceivePermit;

/// A large entry ignores the pacer while fewer entries than this are in flight. Two are enough to keep
/// both the disk and the apply thread busy.
const ENTRIES_IN_FLIGHT_MAX: usize = 2;
/// Once an entry has this many commands, it is proposed without waiting for the previous entry to
/// be applied. Adding more commands would barely reduce the cost per command.
const LARGE_COMMANDS: usize = 64;
const LARGE_BYTES: usize = 64 * 1024;

/// A batch that has been added to an entry and is waiting for its outcomes.
pub(crate) struct AdmittedBatch {
    /// Has one element for each command in the batch. An element is `Some` if the leader was able
    /// to respond to that command without proposing it.
    pub(crate) responses: Vec<Option<CommandResponse>>,
    pub(crate) reply: oneshot::Sender<SubmittedBatch>,
    /// The permits for the receives in this batch. They are released once the entry has been
    /// applied.
    pub(crate) _permits: Vec<ReceivePermit>,
}

/// Returns `true` if the batch would use a significant part of an entry's size limit.
pub(crate) fn is_large(batch: &Batch) -> bool {
    bytes(batch) >= LARGE_BYTES
}

fn bytes(batch: &Batch) -> usize {
    batch.commands.iter().map(|command| command.len()).sum()
}

#[derive(Default)]
pub(crate) struct EntryBuilder {
    batches: Vec<Batch>,
    commands: usize,
    bytes: usize,
    admitted: Vec<AdmittedBatch>,
}

impl EntryBuilder {
    /// Returns `true` if the entry is below both its command limit and its size limit.
    pub(crate) fn can_add_batch(&self) -> bool {
        self.can_add_commands() && self.bytes < ENTRY_BYTES_MAX
    }

    pub(crate) fn push(&mut self, batch: Batch, admitted: AdmittedBatch) {
        self.commands += batch.commands.len();
        self.bytes += bytes(&batch);
        self.batches.push(batch);
        self.admitted.push(admitted);
    }

    /// Returns `true` if the entry is below its command limit. Small batches can be added even when
    /// the size limit has been reached.
    pub(crate) fn can_add_commands(&self) -> bool {
        self.commands < ENTRY_COMMANDS_MAX
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.admitted.is_empty()
    }

    pub(crate) fn commands(&self) -> usize {
        self.commands
    }

    /// Returns `true` if the entry should be proposed now, given that `pending` entries are already
    /// in flight.
    pub(crate) fn should_propose(&self, pending: usize, pace: Pace) -> bool {
        let is_large = self.commands >= LARGE_COMMANDS || self.bytes >= LARGE_BYTES;
        match pending {
            _ if pace == Pace::Now => !self.is_empty(),
            0 => !self.can_add_batch(),
            _ => is_large && pending < ENTRIES_IN_FLIGHT_MAX,
        }
    }

    /// Encodes the entry with the given timestamp. The entry is returned together with its batches,
    /// which are still waiting for a response.
    pub(crate) fn encode(
        self,
        stamp: Stamp,
        first_stamp: bool,
        move_bytes_max: Option<u32>,
    ) -> (EntryBuffer, Vec<AdmittedBatch>) {
        (
            entry::encode(&self.batches, stamp, first_stamp, move_bytes_max),
            self.admitted,
        )
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    fn builder(commands: usize, bytes: usize) -> EntryBuilder {
        let mut builder = EntryBuilder::default();
        if commands > 0 {
            let batch = Batch {
                commands: vec![Bytes::from(vec![0; bytes]); commands],
                ..Batch::default()
            };
            let admitted = AdmittedBatch {
                responses: Vec::new(),
                reply: oneshot::channel().0,
                _permits: Vec::new(),
            };
            builder.push(batch, admitted);
        }
        builder
    }

    #[test]
    fn only_large_entries_ignore_the_pacer() {
        let wait = Pace::Wait {
            until: None,
            commands: None,
        };
        assert!(!builder(0, 0).should_propose(0, Pace::Now));
        assert!(builder(1, 1).should_propose(5, Pace::Now));
        assert!(!builder(1, 1).should_propose(0, wait));
        assert!(builder(1, ENTRY_BYTES_MAX).should_propose(0, wait));
        assert!(!builder(LARGE_COMMANDS - 1, 1).should_propose(1, wait));
        assert!(builder(LARGE_COMMANDS, 1).should_propose(1, wait));
        assert!(builder(1, LARGE_BYTES).should_propose(1, wait));
        assert!(!builder(LARGE_COMMANDS, 1).should_propose(ENTRIES_IN_FLIGHT_MAX, wait));
    }
}
