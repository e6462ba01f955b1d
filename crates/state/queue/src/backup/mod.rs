//! A shard's part in a backup: which rows it contains, how to check them, and how to repair a shard
//! that was salvaged at a different moment from the others.

mod recount;
mod repair;
mod summary;

use std::ops::Range;

use bytes::Bytes;
use squorum_types::ShardId;

pub use self::recount::Recount;
pub use self::repair::Repair;
pub use self::summary::Summary;
use crate::keys::{ShardKeys, Table, shard_range};

/// Returns the key ranges that a backup contains, in ascending order. Sessions are left out, because
/// they belong to the running nodes.
pub fn ranges(shard: ShardId) -> Vec<Range<Bytes>> {
    let keys = ShardKeys::new(shard);
    let (own, queues) = (keys.table(Table::Shard), keys.table(Table::Queue));
    vec![
        own.start.into()..own.end.into(),
        queues.start.into()..shard_range(shard).end,
    ]
}

/// Returns `true` if the table is needed to open the shard or to read its [`Summary`]. The size of
/// these tables does not depend on the number of messages.
pub fn is_summary_table(table: u8) -> bool {
    use Table::{Garbage, Inbox, OutboxHead, Partition, Queue, Shard};
    let tables = [Shard, Queue, Partition, Garbage, OutboxHead, Inbox];
    tables.map(|table| table as u8).contains(&table)
}

pub fn is_message_table(table: u8) -> bool {
    table == Table::Message as u8
}
