//! The partition status that is reported to the node after an entry is applied.

use prost::Message;
use squorum_proto::queue::{PartitionRow, QueueSettings};
use squorum_store::{Cursor, StoreError, View};
use squorum_types::{PartitionId, QueueId, ShardId, Timestamp};

use super::Partition;
use crate::Limits;
use crate::keys::{ShardKeys, Table};
use crate::rows;
use crate::step::{EntryTime, controls_of};
use crate::stored_message::MessageHead;

/// The message counts of a partition, and the time of its next scheduled state change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PartitionStatus {
    pub visible: u64,
    pub in_flight: u64,
    pub delayed: u64,
    /// Number of receives that could each be given at least one message right now. In a standard
    /// queue, this is the number of visible messages. In a FIFO queue, it is the number of groups
    /// that have a message ready. A pause or a limit reduces it.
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
    /// A number that changes whenever the partition has a new [notice](super::CreditNotice) for
    /// another partition, or 0 if it has none.
    pub credit_sequence: u64,
    /// Whether the partition stores named messages, which are not a backlog.
    pub has_names: bool,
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
            deliverable: deliverable_in(row, settings),
            has_names: row.has_names,
            ..PartitionStatus::default()
        }
    }
}

/// Returns [`PartitionStatus::deliverable`] as it would be without controls.
pub(super) fn deliverable_in(row: &PartitionRow, settings: &QueueSettings) -> u64 {
    match settings.fifo {
        true => row.available_groups,
        false => row.visible,
    }
}

impl Partition {
    /// Computes the partition's status.
    ///
    /// As a side effect, this updates the credit and the floors of the indexes, which are part of the
    /// replicated state. Every replica must therefore call it when applying an entry.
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
        let mut status = PartitionStatus {
            noisy_tenants,
            noisy_only,
            next_due: dues.into_iter().flatten().min(),
            oldest_sent_at: [at_head, arrival].into_iter().flatten().min(),
            ..PartitionStatus::of_row(&self.row, settings)
        };
        if settings.controls.is_some() || self.row.credit.is_some() {
            self.settle_credit(settings, now);
            self.restrict(&mut status, &controls_of(settings), now);
        }
        Ok(status)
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
/// next timeout expires, so we report that work is due for any partition that contains messages
/// or has credit.
pub fn read_status<V: View>(
    view: &V,
    shard: ShardId,
    partition: PartitionId,
) -> Result<Option<PartitionStatus>, StoreError> {
    let keys = ShardKeys::new(shard);
    let Some(row) = rows::get::<PartitionRow, _>(view, &keys.partition(partition))? else {
        return Ok(None);
    };
    let settings = stored_settings(view, keys, partition.queue)?;
    Ok(Some(stored_status(&row, &settings)))
}

/// Reads the stored status of every non-empty partition in a shard.
pub fn read_statuses<V: View>(
    view: &V,
    shard: ShardId,
) -> Result<Vec<(PartitionId, PartitionStatus)>, StoreError> {
    read_some(view, shard, |_, _| true)
}

/// Reads the stored status of every partition whose timers may follow the wall clock. These are the
/// timers of scheduled messages and of a pause.
pub fn read_wall_clock_statuses<V: View>(
    view: &V,
    shard: ShardId,
) -> Result<Vec<(PartitionId, PartitionStatus)>, StoreError> {
    read_some(view, shard, |row, settings| {
        (1..u64::MAX).contains(&row.schedule_floor) || controls_of(settings).paused_until.is_some()
    })
}

fn read_some<V: View>(
    view: &V,
    shard: ShardId,
    is_wanted: impl Fn(&PartitionRow, &QueueSettings) -> bool,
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
        if !needs_tick(&row) {
            continue;
        }
        let settings = stored_settings(view, keys, id.queue)?;
        if is_wanted(&row, &settings) {
            statuses.push((id, stored_status(&row, &settings)));
        }
    }
    Ok(statuses)
}

fn stored_settings<V: View>(
    view: &V,
    keys: ShardKeys,
    queue: QueueId,
) -> Result<QueueSettings, StoreError> {
    let queue = crate::queues::read(view, keys, queue)?;
    Ok(queue.and_then(|queue| queue.settings).unwrap_or_default())
}

fn needs_tick(row: &PartitionRow) -> bool {
    row.visible + row.in_flight + row.delayed > 0 || row.credit.is_some()
}

fn stored_status(row: &PartitionRow, settings: &QueueSettings) -> PartitionStatus {
    let (mut status, controls) = (
        PartitionStatus::of_row(row, settings),
        controls_of(settings),
    );
    status.next_due = needs_tick(row).then_some(Timestamp(0));
    // The tick that is due determines what the controls allow.
    if controls.paused_until.is_some() || controls.limits.limits_deliveries() {
        status.deliverable = 0;
    }
    status
}
