//! Finds the messages in a partition that consumers have received but not finished. Like a peek,
//! this does not modify any state.
//!
//! An inspection reads only a few rows, regardless of the size of the partition. A scan of the
//! delivery table would be too slow, because a stuck message at the head of a busy partition is
//! followed by any number of deleted rows.

use std::collections::BTreeSet;

use squorum_proto::queue::{DeliveryRow, GroupRow, PartitionRow, ShardRow};
use squorum_store::{Cursor, StoreError, View};
use squorum_types::{PartitionId, ShardId, Timestamp};

use crate::index::IndexKey;
use crate::keys::{GenerationKeys, ShardKeys, Table, trailing_seq};
use crate::partition::is_in_flight;
use crate::rows;
use crate::step::EntryTime;

/// A message that has been received from its queue but not deleted. All timestamps are wall-clock
/// times.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnfinishedMessage {
    pub lane: u32,
    pub seq: u64,
    pub receive_count: u64,
    pub first_received_at: Timestamp,
    /// The time of the most recent receive, or `None` if the message is no longer in flight.
    pub in_flight_since: Option<Timestamp>,
    /// The message group ID. Empty in a standard queue.
    pub group_id: String,
    /// If the message is the first in its FIFO group, the number of messages behind it. Otherwise 0.
    pub blocked_messages: u64,
}

/// Examines the oldest message, the message whose visibility timeout expires next, and `suspects`.
/// In a FIFO queue, it also examines the first message in the group of each of them.
pub fn inspect<V: View>(
    view: &V,
    shard: ShardId,
    partition: PartitionId,
    suspects: &[u64],
) -> Result<Vec<UnfinishedMessage>, StoreError> {
    let keys = ShardKeys::new(shard);
    let Some(row) = rows::get::<PartitionRow, _>(view, &keys.partition(partition))? else {
        return Ok(Vec::new());
    };
    let shard: ShardRow = rows::get(view, &keys.shard())?.unwrap_or_default();
    let time = EntryTime::from_row(&shard);
    let keys = keys.generation(partition, row.generation);
    let mut pending = BTreeSet::from_iter(suspects.iter().copied());
    pending.insert(row.head_seq);
    pending.extend(next_to_time_out(view, keys, &row)?);

    let mut found = Vec::<UnfinishedMessage>::new();
    // A group's first message has the lowest sequence number in its group. Working downward
    // therefore examines each message once.
    while let Some(seq) = pending.pop_last() {
        let delivery: Option<DeliveryRow> = rows::get(view, &keys.delivery(seq))?;
        // The delivery number is 0 if the message was only transferred to this queue, or if its
        // last delivery never reached a consumer.
        let Some(delivery) = delivery.filter(|row| row.delivery_number > 0) else {
            continue;
        };
        let group: Option<GroupRow> = match delivery.group_id.as_str() {
            "" => None,
            group_id => rows::get(view, &keys.message_group(group_id))?,
        };
        pending.extend(group.map(|it| it.head_seq).filter(|head| *head < seq));
        let wall = |at_ms| time.to_wall_clock(Timestamp(at_ms));
        found.push(UnfinishedMessage {
            lane: delivery.lane,
            seq,
            receive_count: delivery.receive_count,
            first_received_at: wall(delivery.first_received_at_ms),
            in_flight_since: is_in_flight(&delivery).then(|| wall(delivery.received_at_ms)),
            group_id: delivery.group_id,
            blocked_messages: group
                .filter(|group| group.head_seq == seq)
                .map_or(0, |group| group.count.saturating_sub(1)),
        });
    }
    Ok(found)
}

fn next_to_time_out<V: View>(
    view: &V,
    keys: GenerationKeys,
    row: &PartitionRow,
) -> Result<Option<u64>, StoreError> {
    if row.in_flight + row.waiting == 0 {
        return Ok(None);
    }
    let start = (row.deadline_floor, 0_u64).append_to(keys.start(Table::Deadline));
    let mut cursor = view.scan(&start..&keys.table(Table::Deadline).end)?;
    Ok(cursor.next()?.and_then(|(key, _)| trailing_seq(key)))
}
