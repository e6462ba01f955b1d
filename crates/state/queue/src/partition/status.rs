//! The partition status that is reported to the node after an entry is applied.

use prost::Message;
use squorum_proto::queue::{PartitionRow, QueueSettings};
use squorum_store::{Cursor, StoreError, View};
use squorum_types::{PartitionId, QueueId, ShardId, Timestamp};

use super::Partition;
use crate::Limits;
use crate::keys::{ShardKeys, Table};
use crate::rows;
use crate::step::EntryTime;
use crate::stored_message::MessageHead;

/// The message counts of a partition, and the time of its next scheduled state change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PartitionStatus {
    pub visible: u64,
    pub in_flight: u64,
    pub delayed: u64,
    /// Number of receives that could each be given at least one message right now. In a standard
    /// queue, this is the number of visible messages. In a FIFO queue, it is the number of groups
    /// that have a message ready.
    pub deliverable: u64,
    /// The next time at which a timeout, delay or retention period expires. If the last log entry
    /// could not process everything that had already expired, this time is in the past.
    pub next_due: Option<Timestamp>,
    /// The send time of the oldest message. `None` if the partition is empty, or if no entry has
    /// accessed it yet.
    pub oldest_sent_at: Option<Timestamp>,
    /// Number of noisy tenants whose messages are at the front of the queue but are currently being
    /// skipped by receives.
    pub noisy_tenants: u64,
    /// Whether all visible messages belong to noisy tenants.
    pub noisy_only: bool,
}

impl PartitionStatus {
    /// Returns the number of messages in any state.
    pub fn messages(&self) -> u64 {
        self.visible + self.in_flight + self.delayed
    }

    fn of_row(row: &PartitionRow, settings: &QueueSettings) -> PartitionStatus {
        PartitionStatus {
            visible: row.visible,
            in_flight: row.in_flight,
            delayed: row.delayed,
            deliverable: if settings.fifo {
                row.available_groups
            } else {
                row.visible
            },
            next_due: None,
            oldest_sent_at: None,
            noisy_tenants: 0,
            noisy_only: false,
        }
    }
}

impl Partition {
    /// Computes the partition's status.
    ///
    /// As a side effect, this updates the floors of the indexes, which are part of the replicated
    /// state. Every replica must therefore call it when applying an entry.
    pub(crate) fn status<V: View>(
        &mut self,
        view: &V,
        settings: &QueueSettings,
        now: EntryTime,
        limits: &Limits,
    ) -> Result<PartitionStatus, StoreError> {
        let floor = &mut self.row.deadline_floor;
        let deadline = self.deadlines.first(view, self.keys, floor)?;
        let deadline = deadline.map(|((deadline_ms, _), _)| Timestamp(deadline_ms));
        let delay = if settings.fifo {
            self.next_maturity(view, settings)?
        } else {
            let delay = self
                .delays
                .first(view, self.keys, &mut self.row.delay_floor)?;
            delay.map(|((due_ms, _), _)| Timestamp(due_ms))
        };
        let expiry = self.head_expires_at(view, settings.retention_ms)?;
        let arrival = self.oldest_arrival(view)?.map(|(sent_at, _)| sent_at);
        let arrival_expiry = arrival.map(|sent_at| sent_at.plus_ms(settings.retention_ms));
        let scheduled_message = self.next_scheduled_message(view, now)?;
        let dues = [deadline, delay, scheduled_message, expiry, arrival_expiry];
        let at_head = self.head_sent_at().filter(|_| expiry.is_some());
        let (noisy_tenants, noisy_only) = self.noisy_status(view, now.at, limits)?;
        Ok(PartitionStatus {
            noisy_tenants,
            noisy_only,
            next_due: dues.into_iter().flatten().min(),
            oldest_sent_at: [at_head, arrival].into_iter().flatten().min(),
            ..PartitionStatus::of_row(&self.row, settings)
        })
    }

    fn next_maturity<V: View>(
        &self,
        view: &V,
        settings: &QueueSettings,
    ) -> Result<Option<Timestamp>, StoreError> {
        if self.row.mature_seq >= self.row.next_seq {
            return Ok(None);
        }
        let Some((_, row)) = self.find_message(view, self.row.mature_seq)? else {
            return Ok(Some(Timestamp(0)));
        };
        let (head, _) = MessageHead::decode(&row)?;
        Ok(Some(head.sent_at.plus_ms(settings.delay_ms)))
    }
}

/// Reads a partition's status from the store, or returns `None` if the partition does not exist.
///
/// A node normally learns a partition's status by applying a log entry that accesses the partition.
/// Until that has happened, it uses this function instead. The stored row does not say when the
/// next timeout expires, so we report that work is due for any partition that contains messages.
pub fn read_status<V: View>(
    view: &V,
    shard: ShardId,
    partition: PartitionId,
) -> Result<Option<PartitionStatus>, StoreError> {
    let keys = ShardKeys::new(shard);
    let Some(row) = rows::get::<PartitionRow, _>(view, &keys.partition(partition))? else {
        return Ok(None);
    };
    Ok(Some(stored_status(view, keys, partition.queue, &row)?))
}

/// Reads the stored status of every non-empty partition in a shard.
pub fn read_statuses<V: View>(
    view: &V,
    shard: ShardId,
) -> Result<Vec<(PartitionId, PartitionStatus)>, StoreError> {
    read_some(view, shard, |_| true)
}

/// Reads the stored status of every partition that may contain scheduled messages.
pub fn read_scheduled_message_statuses<V: View>(
    view: &V,
    shard: ShardId,
) -> Result<Vec<(PartitionId, PartitionStatus)>, StoreError> {
    read_some(view, shard, |row| {
        (1..u64::MAX).contains(&row.schedule_floor)
    })
}

fn read_some<V: View>(
    view: &V,
    shard: ShardId,
    is_wanted: impl Fn(&PartitionRow) -> bool,
) -> Result<Vec<(PartitionId, PartitionStatus)>, StoreError> {
    let keys = ShardKeys::new(shard);
    let range = keys.table(Table::Partition);
    let mut cursor = view.scan(&range.start..&range.end)?;
    let mut statuses = Vec::new();
    while let Some((key, row)) = cursor.next()? {
        let id = keys
            .partition_of(key)
            .ok_or_else(|| rows::corrupt("malformed partition key"))?;
        let row =
            PartitionRow::decode(row).map_err(|_| rows::corrupt("malformed partition row"))?;
        if !is_wanted(&row) {
            continue;
        }
        let status = stored_status(view, keys, id.queue, &row)?;
        if status.next_due.is_some() {
            statuses.push((id, status));
        }
    }
    Ok(statuses)
}

fn stored_status<V: View>(
    view: &V,
    keys: ShardKeys,
    queue: QueueId,
    row: &PartitionRow,
) -> Result<PartitionStatus, StoreError> {
    let queue = crate::queues::read(view, keys, queue)?;
    let settings = queue.and_then(|queue| queue.settings).unwrap_or_default();
    let status = PartitionStatus::of_row(row, &settings);
    Ok(PartitionStatus {
        next_due: (status.messages() > 0).then_some(Timestamp(0)),
        ..status
    })
}
