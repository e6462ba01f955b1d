//! Deduplication of transfers from other shards.
//!
//! The inbox stores a watermark for each source shard, so a transfer is applied exactly once no
//! matter how many times it is sent.

use squorum_proto::queue::InboxRow;
use squorum_store::{StoreError, Txn, View};
use squorum_types::ShardId;

use crate::keys::ShardKeys;
use crate::rows;

/// The state of incoming transfers from one source shard.
#[derive(Debug)]
pub(crate) struct Inbox {
    source: ShardId,
    row: InboxRow,
}

impl Inbox {
    pub(crate) fn load<V: View>(
        view: &V,
        shard: ShardKeys,
        source: ShardId,
    ) -> Result<Inbox, StoreError> {
        let new = InboxRow {
            next_number: 1,
            gone: Vec::new(),
        };
        let row = rows::get(view, &shard.inbox(source))?.unwrap_or(new);
        Ok(Inbox { source, row })
    }

    /// Returns the next expected transfer number. All lower numbers have been accepted or rejected.
    pub(crate) fn next_number(&self) -> u64 {
        self.row.next_number
    }

    /// Forgets the rejected transfers whose numbers are less than `below`. The source shard has
    /// already handled those rejections, so they no longer need to be reported.
    pub(crate) fn settle(&mut self, below: u64) {
        self.row.gone.retain(|number| *number >= below);
    }

    /// Records whether the next transfer was accepted or rejected, and moves on to the following
    /// transfer number.
    pub(crate) fn advance(&mut self, accepted: bool) {
        if !accepted {
            self.row.gone.push(self.row.next_number);
        }
        self.row.next_number += 1;
    }

    /// Gives up on the transfers whose numbers are less than `number`.
    pub(crate) fn skip_to(&mut self, number: u64) {
        self.row.next_number = self.row.next_number.max(number);
    }

    /// Returns the numbers of the transfers that this shard rejected. A number stays in the list
    /// until the source shard confirms that it has handled the rejection.
    pub(crate) fn gone(&self) -> &[u64] {
        &self.row.gone
    }

    pub(crate) fn save<T: Txn>(self, txn: &mut T, shard: ShardKeys) {
        rows::put(txn, shard.inbox(self.source), &self.row);
    }
}
