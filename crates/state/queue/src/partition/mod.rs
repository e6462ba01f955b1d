//! A single queue partition, consisting of its messages in send order, their delivery state, and
//! the indexes used to select the next message.
//!
//! Each message is in one of five states. The state is determined by the indexes and by the
//! message's delivery row, which is created on first delivery.
//!
//! | State | Standard queue | FIFO queue |
//! |---|---|---|
//! | Fresh | In the ordinary lane, at or above the cursor | No delivery row, below the maturity watermark |
//! | Delayed | In the delay index, or in [`scheduled_messages`] | At or above the maturity watermark |
//! | In flight | Delivery row with a deadline, in the deadline index | Same as standard |
//! | Waiting | Like in flight, with a flag in the delivery row (see [`failure`]) | Same as standard |
//! | Visible again | In the ready index | Delivery row without a deadline |
//!
//! The [`state`] module implements the transitions between these states.
//!
//! A message transferred from another queue starts in the "visible again" state (see [`arrival`]).
//! In a standard queue, a visible message that belongs to a tenant is tracked in a per-tenant
//! index, whether or not it has been received before (see [`tenants`]).
//!
//! FIFO partitions locate messages through their groups (see [`fifo`]). Standard partitions use the
//! ready index and the cursor (see [`standard`]).

mod advance;
mod arrival;
mod attempts;
mod confirmation;
mod credit;
mod dead_letters;
mod deduplication;
mod deferral;
mod delivery;
mod failure;
mod fair;
mod fifo;
mod gaps;
mod missing;
mod moving;
mod overtaking;
mod removal;
mod sample;
mod scheduled_messages;
mod selected;
mod standard;
mod state;
mod status;
mod successors;
mod tenants;

use bytes::Bytes;
use squorum_proto::queue::{DeliveryReference, DeliveryRow, PartitionRow};
use squorum_store::{StoreError, Txn, View};
use squorum_types::{PartitionId, Timestamp};

use self::deduplication::{BUCKET_RECORDS_MAX, Bucket};
use self::missing::MissingRows;
use self::successors::Successors;
use self::tenants::Tenants;
use crate::index::Index;
use crate::keys::{GenerationKeys, INDEXED_LANE, ORDINARY_LANE, ShardKeys, Table};
use crate::rows::corrupt;
use crate::step::Step;
use crate::{Limits, rows};

pub(crate) use attempts::{AttemptHash, Replay};
pub(crate) use confirmation::CommandId;
pub use credit::{CreditNotice, read_credit_notices};
pub(crate) use dead_letters::{is_valid_target, shard_of};
pub(crate) use delivery::Candidate;
pub(crate) use failure::is_in_flight;
pub(crate) use overtaking::Destinations;
pub(crate) use scheduled_messages::{SCHEDULED, scheduled_due, scheduled_time};
pub(crate) use selected::Action;
pub(crate) use state::State;
pub use status::{PartitionStatus, read_status, read_statuses, read_wall_clock_statuses};

/// The in-memory state of a partition. This includes the partition's row and the cached keys of its
/// indexes.
#[derive(Debug)]
pub(crate) struct Partition {
    pub(crate) id: PartitionId,
    pub(crate) keys: GenerationKeys,
    pub(crate) row: PartitionRow,
    /// A copy of `row` from when it was last loaded or saved, which we use to detect changes.
    saved: Option<PartitionRow>,
    deadlines: Index<(u64, u64)>,
    ready: Index<(u64, u64)>,
    delays: Index<(u64, u64)>,
    /// Messages that are delayed until a wall-clock time. This index shares its table with
    /// `delays`.
    scheduled_messages: Index<(u64, u64)>,
    available: Index<(u64, u64)>,
    deduplication_expiries: Index<(u64, [u8; 16])>,
    /// The deduplication records of the current entry that are not in the expiry index yet.
    open_bucket: Option<Bucket<Vec<u8>>>,
    attempt_expiries: Index<(u64, [u8; 16])>,
    /// Messages that were transferred from other queues, ordered by send time. A transferred
    /// message may expire earlier than the messages that were stored before it, so we need a
    /// separate index to find it.
    expiries: Index<(u64, u64)>,
    /// Index of the first visible message of each tenant.
    tenant_heads: Index<(u64, u64)>,
    tenants: Tenants,
    /// Cached links between consecutive messages of a group. Used only by FIFO queues.
    successors: Successors,
    /// Remembers which messages have been removed, so that we can skip looking them up. A message
    /// is dropped from this cache once the head of the partition has moved past it.
    missing_messages: MissingRows,
    /// Caches which FIFO messages have never been received, so that we can skip looking up their
    /// delivery rows.
    missing_deliveries: MissingRows,
    /// The send time of the first message in the partition, if it is cached.
    head_sent_at_ms: Option<u64>,
}

impl Partition {
    /// Loads a partition from the store, or creates an empty one if it does not exist.
    pub(crate) fn load<V: View>(
        view: &V,
        shard: ShardKeys,
        id: PartitionId,
        limits: &Limits,
    ) -> Result<Partition, StoreError> {
        let saved: Option<PartitionRow> = rows::get(view, &shard.partition(id))?;
        let row = saved.clone().unwrap_or_else(|| empty_row(0, 1));
        let window = limits.window_entries;
        Ok(Partition {
            id,
            keys: shard.generation(id, row.generation),
            row,
            saved,
            deadlines: Index::new(Table::Deadline, window),
            ready: Index::new(Table::Ready, window),
            delays: Index::within(Table::Delay, 0..SCHEDULED, window),
            scheduled_messages: Index::within(Table::Delay, SCHEDULED..u64::MAX, window),
            available: Index::new(Table::Available, window),
            deduplication_expiries: Index::new(
                Table::DeduplicationExpiry,
                (window / BUCKET_RECORDS_MAX).max(2),
            ),
            open_bucket: None,
            attempt_expiries: Index::new(Table::AttemptExpiry, window),
            expiries: Index::new(Table::Expiry, window),
            tenant_heads: Index::new(Table::TenantHead, window),
            tenants: Tenants::default(),
            successors: Successors::default(),
            missing_messages: MissingRows::default(),
            missing_deliveries: MissingRows::default(),
            head_sent_at_ms: None,
        })
    }

    /// Writes any modified rows to the transaction.
    pub(crate) fn save<T: Txn>(&mut self, txn: &mut T, shard: ShardKeys) {
        self.close_bucket(txn);
        self.tenants.save(txn, self.keys);
        if self.saved.as_ref() != Some(&self.row) {
            rows::put(txn, shard.partition(self.id), &self.row);
            self.saved = Some(self.row.clone());
        }
    }

    /// Returns the total number of entries in all of the partition's in-memory caches.
    pub(crate) fn window_len(&self) -> usize {
        self.deadlines.len()
            + self.ready.len()
            + self.delays.len()
            + self.scheduled_messages.len()
            + self.available.len()
            + self.deduplication_expiries.len()
            + self.attempt_expiries.len()
            + self.expiries.len()
            + self.tenant_heads.len()
            + self.successors.len()
            + self.missing_messages.len()
            + self.missing_deliveries.len()
    }

    pub(crate) fn delivery_row<V: View>(
        &self,
        view: &V,
        seq: u64,
    ) -> Result<Option<DeliveryRow>, StoreError> {
        if self.missing_deliveries.contains(seq) {
            return Ok(None);
        }
        rows::get(view, &self.keys.delivery(seq))
    }

    /// Returns the delivery row that a receipt handle refers to.
    pub(crate) fn referenced_delivery<T: View>(
        &self,
        step: &Step<'_, T>,
        reference: &DeliveryReference,
    ) -> Result<Option<DeliveryRow>, StoreError> {
        if step.is_foreign(reference.delivery_number) {
            return Ok(None);
        }
        self.delivery_row(step.txn, reference.seq)
    }

    /// Returns the delivery row of a message. A missing row is reported as corruption.
    fn required_delivery_row<V: View>(
        &self,
        view: &V,
        seq: u64,
    ) -> Result<DeliveryRow, StoreError> {
        let delivery = self.delivery_row(view, seq)?;
        delivery.ok_or_else(|| corrupt("an index entry refers to a missing delivery row"))
    }

    /// Allocates the sequence number for a new message.
    pub(crate) fn take_seq<T>(&mut self, step: &Step<'_, T>) -> u64 {
        self.raise_to_floor(step.seq_floor());
        let seq = self.row.next_seq;
        self.row.next_seq += 1;
        self.use_space();
        if step.settings.fifo {
            self.missing_deliveries.insert(seq);
        }
        seq
    }

    /// Returns a new position at the back of the queue. It sorts after every stored message,
    /// including messages that were moved to the back earlier.
    fn next_back_order(&mut self) -> u64 {
        self.row.last_back_order = self.row.next_seq.max(self.row.last_back_order + 1);
        self.row.last_back_order
    }

    /// Returns the send time to assign to a new message. It is never earlier than the send time of
    /// the previous message.
    pub(crate) fn send_time<T>(&mut self, step: &Step<'_, T>) -> Timestamp {
        let sent_at = Timestamp(self.row.last_sent_at_ms).max(step.now);
        self.row.last_sent_at_ms = sent_at.0;
        sent_at
    }

    /// Returns `true` if the message exists.
    pub(crate) fn exists<V: View>(&self, view: &V, seq: u64) -> Result<bool, StoreError> {
        Ok(self.find_message(view, seq)?.is_some())
    }

    /// Looks up a message and returns its lane and its encoded row.
    fn find_message<V: View>(
        &self,
        view: &V,
        seq: u64,
    ) -> Result<Option<(u32, Bytes)>, StoreError> {
        if self.missing_messages.contains(seq) {
            return Ok(None);
        }
        let lanes = match self.row.flight {
            _ if seq > self.row.last_indexed_seq => &[ORDINARY_LANE][..],
            None => &[ORDINARY_LANE, INDEXED_LANE],
            // Messages that belong to a tenant are stored in the indexed lane, so try that lane
            // first if the partition has tenants.
            Some(_) => &[INDEXED_LANE, ORDINARY_LANE],
        };
        for lane in lanes {
            if let Some(row) = view.get(&self.keys.message(*lane, seq))? {
                return Ok(Some((*lane, row)));
            }
        }
        Ok(None)
    }
}

/// Returns the row for an empty partition whose next sequence number is `next_seq`.
pub(crate) fn empty_row(generation: u32, next_seq: u64) -> PartitionRow {
    PartitionRow {
        generation,
        next_seq,
        head_seq: next_seq,
        cursor_seq: next_seq,
        mature_seq: next_seq,
        deadline_floor: u64::MAX,
        ready_floor: u64::MAX,
        delay_floor: u64::MAX,
        available_floor: u64::MAX,
        deduplication_floor: u64::MAX,
        attempt_floor: u64::MAX,
        ..PartitionRow::default()
    }
}
