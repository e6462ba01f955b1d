//! The operations that can be submitted to the log, and their completions.

use bytes::Bytes;
use squorum_types::GroupId;

use crate::entry::{Entry, LogId};
use crate::error::LogError;
use crate::format::{record, tombstone};
use crate::tombstone::Tombstone;

/// A callback that receives the result of an operation. `Ok` means that the operation is durable.
///
/// Completions run on the writer thread in submission order, so they must return quickly. A
/// completion must not submit another operation, because that could block the writer thread on
/// itself.
pub type Completion = Box<dyn FnOnce(Result<(), LogError>) + Send>;

#[derive(Debug)]
pub(crate) enum Operation {
    Append {
        group: GroupId,
        entries: Vec<Entry>,
    },
    Vote {
        group: GroupId,
        vote: Bytes,
    },
    Committed {
        group: GroupId,
        committed: LogId,
    },
    TruncateAfter {
        group: GroupId,
        kept: Option<LogId>,
    },
    Purge {
        group: GroupId,
        upto: LogId,
    },
    Forget {
        group: GroupId,
        tombstone: Tombstone,
    },
    /// Stops using a damaged segment. This writes no record.
    Discard {
        segment: u64,
    },
}

impl Operation {
    /// Returns the size of the operation on disk, which also approximates its memory use in the
    /// queue.
    pub(crate) fn bytes(&self) -> usize {
        match self {
            Operation::Append { entries, .. } => entries
                .iter()
                .map(|entry| record::HEADER_BYTES + entry.payload.len())
                .sum(),
            Operation::Vote { vote, .. } => record::HEADER_BYTES + vote.len(),
            Operation::Forget { .. } => record::HEADER_BYTES + tombstone::BYTES_MAX,
            _ => record::HEADER_BYTES,
        }
    }
}
