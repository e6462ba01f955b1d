use std::collections::BTreeMap;
use std::ops::Range;

use prost::Message;
use squorum_proto::queue::{InboxRow, PartitionRow, QueueRow};
use squorum_store::{Cursor, StoreError, View};
use squorum_types::{PartitionId, QueueId, ShardId};

use crate::keys::{ShardKeys, Table, trailing_seq};
use crate::limits::Limits;
use crate::outbox::read_heads;
use crate::rows::{self, corrupt};
use crate::shard::Shard;

/// The state of a shard, apart from its messages.
#[derive(Clone, Debug, Default)]
pub struct Summary {
    pub clock_ms: u64,
    pub wall_ahead_ms: i64,
    /// Whether the shard has been recovered. Its transfer numbers may then have gaps.
    pub is_recovered: bool,
    pub queues: BTreeMap<QueueId, QueueRow>,
    pub partitions: BTreeMap<PartitionId, PartitionRow>,
    /// The numbers of the pending transfers to each shard.
    pub outboxes: BTreeMap<ShardId, Range<u64>>,
    pub inboxes: BTreeMap<ShardId, InboxRow>,
}

impl Summary {
    /// Opens the shard and summarizes it.
    pub fn read<V: View>(view: &V, id: ShardId) -> Result<Summary, StoreError> {
        let shard = Shard::open(view, id, Limits::default())?;
        let keys = ShardKeys::new(id);
        let heads = read_heads(view, keys)?.into_iter();
        let outboxes = heads.map(|(target, head)| (target, head.first_number..head.next_number));
        Ok(Summary {
            clock_ms: shard.clock().0,
            wall_ahead_ms: shard.wall_ahead_ms(),
            is_recovered: shard.row.restore.as_ref().is_some_and(|it| it.is_recovered),
            queues: read_table(view, keys, Table::Queue, |key| {
                trailing_seq(key).map(QueueId)
            })?,
            partitions: read_table(view, keys, Table::Partition, |key| keys.partition_of(key))?,
            outboxes: outboxes.collect(),
            inboxes: read_table(view, keys, Table::Inbox, |key| {
                Some(ShardId(u16::from_be_bytes(*key.last_chunk()?)))
            })?,
        })
    }

    pub fn partitions_of(
        &self,
        queue: QueueId,
    ) -> impl Iterator<Item = (&PartitionId, &PartitionRow)> {
        let id = |index| PartitionId { queue, index };
        self.partitions.range(id(0)..=id(u16::MAX))
    }

    /// Returns the numbers of the pending transfers to `target`.
    pub fn outbox(&self, target: ShardId) -> Range<u64> {
        self.outboxes.get(&target).cloned().unwrap_or(1..1)
    }

    /// Returns the number of the next transfer that the shard expects from `source`.
    pub fn expected_from(&self, source: ShardId) -> u64 {
        self.inboxes.get(&source).map_or(1, |row| row.next_number)
    }
}

fn read_table<V: View, K: Ord, R: Message + Default>(
    view: &V,
    keys: ShardKeys,
    table: Table,
    parse: impl Fn(&[u8]) -> Option<K>,
) -> Result<BTreeMap<K, R>, StoreError> {
    let range = keys.table(table);
    let mut cursor = view.scan(&range.start..&range.end)?;
    let mut rows = BTreeMap::new();
    while let Some((key, _)) = cursor.next()? {
        let key = parse(key).ok_or_else(|| corrupt(&format!("malformed key in {table:?}")))?;
        rows.insert(key, rows::decode(cursor.value_bytes().unwrap_or_default())?);
    }
    Ok(rows)
}
