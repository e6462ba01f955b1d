//! Read-only access to the messages in a partition. Peeking does not receive messages or modify any
//! state.
//!
//! A peek scans the message table in key order. A message's key never changes, so paging neither
//! repeats nor skips a message that remains in the partition. The state of each message is derived
//! from its delivery row and the delay index, as described in [`crate::partition`].

mod groups;
mod indexed;
mod reader;
mod walk;

use squorum_store::{StoreError, View};
use squorum_types::service::{MessageState, PeekPlace};
use squorum_types::{PartitionId, ShardId, Timestamp};

pub use self::groups::{PeekedGroup, PeekedGroups, peek_groups};
use self::reader::Reader;
use self::walk::Walk;
use crate::keys::{INDEXED_LANE, ORDINARY_LANE};
use crate::stored_message::{StoredMessage, read_message};

/// Limits for a single peek. The scan stops as soon as any limit is reached.
#[derive(Clone, Copy, Debug)]
pub struct PeekBounds {
    /// Maximum number of messages to return.
    pub messages: usize,
    /// Maximum number of messages to examine, including those that are skipped because they are not
    /// in the requested state.
    pub rows: usize,
    /// Maximum total size of the examined messages. The last message may exceed the limit.
    pub bytes: usize,
}

/// Selects the messages that a peek returns.
#[derive(Clone, Copy)]
pub struct PeekSelection<'a> {
    /// The state of the messages, or `None` for any state.
    pub state: Option<MessageState>,
    /// A test of the message's content. It runs before the state is looked up, so a selective test
    /// makes the scan faster.
    pub accepts: &'a dyn Fn(&StoredMessage) -> bool,
}

impl From<MessageState> for PeekSelection<'_> {
    fn from(state: MessageState) -> Self {
        PeekSelection {
            state: Some(state),
            accepts: &|_| true,
        }
    }
}

impl std::fmt::Debug for PeekSelection<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut selection = f.debug_struct("PeekSelection");
        selection
            .field("state", &self.state)
            .finish_non_exhaustive()
    }
}

/// A message returned by a peek. All timestamps are wall-clock times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeekedRow {
    pub place: PeekPlace,
    pub message: StoredMessage,
    pub state: MessageState,
    pub receive_count: u64,
    /// The time of the first receive, or `None` if the message has never been received.
    pub first_received_at: Option<Timestamp>,
    /// The time at which the message becomes visible, or `None` if it is already visible.
    pub visible_at: Option<Timestamp>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Peeked {
    pub messages: Vec<PeekedRow>,
    /// The position at which the next page starts, or `None` if there are no more messages.
    pub next: Option<PeekPlace>,
    pub rows: usize,
}

/// Returns a page of the selected messages.
///
/// The page starts at `from`. If `from` is `None`, or if the partition has been purged since that
/// position was returned, the page starts at the beginning.
pub fn peek<'a, V: View>(
    view: &V,
    shard: ShardId,
    partition: PartitionId,
    selection: impl Into<PeekSelection<'a>>,
    from: Option<PeekPlace>,
    bounds: PeekBounds,
) -> Result<Peeked, StoreError> {
    let Some(reader) = Reader::open(view, shard, partition)? else {
        return Ok(Peeked::default());
    };
    let from = from.filter(|place| place.generation == reader.row.generation);
    Walk::new(&reader, selection.into(), bounds).run(from)
}

/// Reads the message with the given sequence number, or returns `None` if it does not exist.
pub fn find_message<V: View>(
    view: &V,
    shard: ShardId,
    partition: PartitionId,
    seq: u64,
) -> Result<Option<StoredMessage>, StoreError> {
    match read_message(view, shard, partition, INDEXED_LANE, seq)? {
        None => read_message(view, shard, partition, ORDINARY_LANE, seq),
        found => Ok(found),
    }
}
