//! The outbox, which holds messages and fan-out batches in transit to other shards.
//!
//! A message is added to the outbox by the same log entry that removes it from its partition, so it
//! is always in exactly one place. The outbox relay on the leader reads pending transfers, proposes
//! them to the target shard, and truncates the outbox once the target has acknowledged them.
//!
//! Invariants:
//!
//! 1. Transfer numbers are consecutive for each pair of shards. The outbox has a row for every
//!    number in the `first_number..next_number` range of the pair's head row.
//! 2. Rows are removed only by a truncation command, which carries the target shard's response.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use bytes::Bytes;
use squorum_proto::queue::{FanOutBatch, OutboxHeadRow, OutboxRow, Partition, ShardRow, Transfer};
use squorum_store::{Cursor, Key, StoreError, Txn, View};
use squorum_types::{ShardId, Timestamp};

use crate::keys::{ShardKeys, Table};
use crate::rows::{self, corrupt};
use crate::step::EntryTime;

/// Limits the work that one transfer request causes on the target shard.
///
/// A request carries a published message only once, but the target shard writes a copy for each
/// recipient. The total size of those copies is limited to the request's size limit multiplied by
/// this factor.
const COPY_FACTOR: usize = 16;

/// Approximate size of the key, the header and the index rows that accompany a stored copy.
const COPY_OVERHEAD_BYTES: usize = 192;

const EMPTY_HEAD: OutboxHeadRow = OutboxHeadRow {
    first_number: 1,
    next_number: 1,
    fan_out_batches: 0,
    key_offset: 0,
};

/// Tracks which transfers are pending for each target shard. Only the ranges of transfer numbers
/// are kept in memory, and the transfers themselves stay on disk.
#[derive(Debug)]
pub(crate) struct Outbox {
    shard: ShardKeys,
    heads: BTreeMap<ShardId, OutboxHeadRow>,
    /// The target shards whose entries in `heads` have changed and still need to be saved.
    moved: BTreeSet<ShardId>,
    /// The space that the copies of the pending fan-out batches will take on each target shard.
    /// This is derived from the rows, and never affects the outcome of a command.
    pending_copies: BTreeMap<ShardId, u64>,
}

impl Outbox {
    pub(crate) fn open<V: View>(view: &V, shard: ShardKeys) -> Result<Outbox, StoreError> {
        let heads = read_heads(view, shard)?;
        let mut pending_copies = BTreeMap::new();
        for (target, head) in heads.iter().filter(|(_, head)| head.fan_out_batches > 0) {
            // An unreadable row must not keep the shard from starting. The relay reports it.
            let rows = (head.first_number..head.next_number).filter_map(|number| {
                let key = shard.outbox(*target, number - head.key_offset);
                rows::get::<OutboxRow, _>(view, &key).ok().flatten()
            });
            pending_copies.insert(*target, rows.map(|row| copies_bytes(&row)).sum());
        }
        Ok(Outbox {
            heads,
            pending_copies,
            ..Outbox::empty(shard)
        })
    }

    pub(crate) fn empty(shard: ShardKeys) -> Outbox {
        Outbox {
            shard,
            heads: BTreeMap::new(),
            moved: BTreeSet::new(),
            pending_copies: BTreeMap::new(),
        }
    }

    /// Returns the total number of pending messages and fan-out batches for all target shards.
    pub(crate) fn len(&self) -> u64 {
        let lengths = self.heads.values().map(length);
        lengths.sum()
    }

    /// Returns the number of pending messages, excluding fan-out batches.
    pub(crate) fn messages(&self) -> u64 {
        let heads = self.heads.values();
        heads.map(|head| length(head) - head.fan_out_batches).sum()
    }

    /// Returns the target shards for which at least `count` messages are pending.
    pub(crate) fn targets_with(&self, count: u64) -> impl Iterator<Item = ShardId> {
        let heads = self.heads.iter();
        let heads = heads.filter(move |(_, head)| length(head) - head.fan_out_batches >= count);
        heads.map(|(shard, _)| *shard)
    }

    pub(crate) fn fan_out_batches_for(&self, shard: ShardId) -> u64 {
        self.heads
            .get(&shard)
            .map_or(0, |head| head.fan_out_batches)
    }

    pub(crate) fn pending_copies(&self) -> &BTreeMap<ShardId, u64> {
        &self.pending_copies
    }

    /// Returns the first unacknowledged transfer number for each target shard.
    pub(crate) fn first_numbers(&self) -> impl Iterator<Item = (ShardId, u64)> {
        self.heads
            .iter()
            .map(|(shard, head)| (*shard, head.first_number))
    }

    /// Adds a fan-out batch to the outbox, to be transferred to `shard`. Returns the number of the
    /// new transfer.
    pub(crate) fn push_fan_out_batch<T: Txn>(
        &mut self,
        txn: &mut T,
        shard: ShardId,
        fan_out_batch: FanOutBatch,
    ) -> u64 {
        let row = OutboxRow {
            fan_out_batch: Some(fan_out_batch),
            ..OutboxRow::default()
        };
        *self.pending_copies.entry(shard).or_default() += copies_bytes(&row);
        let (number, key) = self.take_number(shard, &row);
        rows::insert(txn, key, &row);
        number
    }

    /// Allocates a transfer number, and returns it together with the key of the transfer's row.
    pub(crate) fn take_number(&mut self, shard: ShardId, row: &OutboxRow) -> (u64, Key) {
        let head = self.heads.entry(shard).or_insert(EMPTY_HEAD);
        head.fan_out_batches += u64::from(row.fan_out_batch.is_some());
        head.next_number += 1;
        self.moved.insert(shard);
        let number = head.next_number - 1;
        (number, self.shard.outbox(shard, number - head.key_offset))
    }

    /// Removes up to `count` of the oldest transfers and returns them along with their numbers.
    /// Only transfers whose numbers are less than `below` are removed.
    pub(crate) fn take<T: Txn>(
        &mut self,
        txn: &mut T,
        shard: ShardId,
        below: u64,
        count: usize,
    ) -> Result<Vec<(u64, OutboxRow)>, StoreError> {
        let Some(head) = self.heads.get_mut(&shard) else {
            return Ok(Vec::new());
        };
        let end = below.min(head.next_number);
        let numbers = (head.first_number..end).take(count);
        let mut taken = Vec::new();
        for number in numbers {
            let key = self.shard.outbox(shard, number - head.key_offset);
            let row: OutboxRow =
                rows::get(txn, &key)?.ok_or_else(|| corrupt("missing outbox row"))?;
            head.fan_out_batches -= u64::from(row.fan_out_batch.is_some());
            txn.delete(key);
            taken.push((number, row));
        }
        head.first_number += taken.len() as u64;
        if head.fan_out_batches == 0 {
            self.pending_copies.remove(&shard);
        } else if let Some(bytes) = self.pending_copies.get_mut(&shard) {
            *bytes = bytes.saturating_sub(taken.iter().map(|(_, row)| copies_bytes(row)).sum());
        }
        self.moved.insert(shard);
        Ok(taken)
    }

    /// Makes `number` the next transfer number for `shard`, which must have no pending transfers.
    pub(crate) fn skip_to(&mut self, shard: ShardId, number: u64) {
        let head = OutboxHeadRow {
            first_number: number,
            next_number: number,
            ..EMPTY_HEAD
        };
        let before = self.heads.insert(shard, head);
        assert!(
            before.is_none_or(|before| length(&before) == 0),
            "pending transfers must not be skipped"
        );
        self.moved.insert(shard);
    }

    /// Renumbers the pending and future transfers to `shard` so that they start at `floor` or higher.
    /// Their rows stay where they are.
    pub(crate) fn renumber(&mut self, shard: ShardId, floor: u64) {
        let head = self.heads.entry(shard).or_insert(EMPTY_HEAD);
        let shift = floor.max(head.next_number) - head.first_number;
        head.first_number += shift;
        head.next_number += shift;
        head.key_offset += shift;
        self.moved.insert(shard);
    }

    /// Saves the range of pending transfer numbers for each target shard that the current entry
    /// affected. We keep the row even if the range is empty, so that transfer numbers are never
    /// reused.
    pub(crate) fn save<T: Txn>(&mut self, txn: &mut T) {
        for shard in std::mem::take(&mut self.moved) {
            if let Some(head) = self.heads.get(&shard) {
                rows::put(txn, self.shard.outbox_head(shard), head);
            }
        }
    }
}

/// Returns the approximate space that one recipient's copy of a fan-out batch takes.
pub fn copy_bytes(batch: &FanOutBatch) -> u64 {
    (batch.envelope.len() + COPY_OVERHEAD_BYTES) as u64
}

fn copies_bytes(row: &OutboxRow) -> u64 {
    let batch = row.fan_out_batch.as_ref();
    batch.map_or(0, |batch| copy_bytes(batch) * batch.recipients.len() as u64)
}

/// Returns each shard that has pending transfers, along with the range of their transfer numbers.
pub fn read_outbox_targets<V: View>(
    view: &V,
    shard: ShardId,
) -> Result<BTreeMap<ShardId, Range<u64>>, StoreError> {
    let heads = read_heads(view, ShardKeys::new(shard))?.into_iter();
    let waiting = heads.filter(|(_, head)| length(head) > 0);
    let waiting = waiting.map(|(target, head)| (target, head.first_number..head.next_number));
    Ok(waiting.collect())
}

/// Reads the pending transfers for `target` in order, starting at number `from`. Stops after
/// `count` transfers, or once their total size reaches `bytes`.
pub fn read_outbox<V: View>(
    view: &V,
    shard: ShardId,
    target: ShardId,
    from: u64,
    count: usize,
    bytes: usize,
) -> Result<Vec<Transfer>, StoreError> {
    let keys = ShardKeys::new(shard);
    let Some(head) = rows::get::<OutboxHeadRow, _>(view, &keys.outbox_head(target))? else {
        return Ok(Vec::new());
    };
    let mut transfers = Vec::new();
    let (mut bytes_read, mut copied) = (0, 0);
    for number in (head.first_number.max(from)..head.next_number).take(count) {
        if bytes_read.max(copied / COPY_FACTOR) >= bytes {
            break;
        }
        // The row may be missing, because the outbox can be truncated after we read the range of
        // pending transfers.
        let Some(row) = view.get(&keys.outbox(target, number - head.key_offset))? else {
            break;
        };
        bytes_read += row.len();
        let mut row: OutboxRow = rows::decode(row)?;
        if row.has_log_times {
            let shard: Option<ShardRow> = rows::get(view, &keys.shard())?;
            use_wall_times(&mut row, EntryTime::from_row(&shard.unwrap_or_default()));
        }
        let OutboxRow {
            target,
            message,
            fan_out_batch,
            ..
        } = row;
        if let Some(fan_out_batch) = &fan_out_batch {
            copied += copy_bytes(fan_out_batch) as usize * fan_out_batch.recipients.len();
        }
        transfers.push(Transfer {
            number,
            target,
            message,
            fan_out_batch,
        });
    }
    Ok(transfers)
}

/// Returns the key of a pending transfer.
pub fn outbox_key<V: View>(
    view: &V,
    shard: ShardId,
    target: ShardId,
    number: u64,
) -> Result<Bytes, StoreError> {
    let keys = ShardKeys::new(shard);
    let head: Option<OutboxHeadRow> = rows::get(view, &keys.outbox_head(target))?;
    let offset = head.map_or(0, |head| head.key_offset);
    Ok(keys.outbox(target, number.saturating_sub(offset)).into())
}

/// Returns the destination partitions of a transfer.
pub fn targets_of(transfer: &Transfer) -> impl Iterator<Item = &Partition> {
    let recipients = transfer
        .fan_out_batch
        .iter()
        .flat_map(|fan_out_batch| &fan_out_batch.recipients);
    let recipients = recipients.filter_map(|recipient| recipient.partition.as_ref());
    transfer.target.iter().chain(recipients)
}

/// Converts the times of a transfer that was restored from a backup to wall-clock times.
pub(crate) fn use_wall_times(row: &mut OutboxRow, now: EntryTime) {
    if std::mem::take(&mut row.has_log_times) {
        convert_times(row, |at| now.to_wall_clock(at));
    }
}

/// Applies `convert` to every time that is set in a transfer.
pub(crate) fn convert_times(row: &mut OutboxRow, convert: impl Fn(Timestamp) -> Timestamp) {
    if let Some(message) = &mut row.message {
        let times = [&mut message.sent_at_ms, &mut message.first_received_at_ms];
        for at_ms in times.into_iter().filter(|at_ms| **at_ms > 0) {
            *at_ms = convert(Timestamp(*at_ms)).0;
        }
    }
}

pub(crate) fn read_heads<V: View>(
    view: &V,
    keys: ShardKeys,
) -> Result<BTreeMap<ShardId, OutboxHeadRow>, StoreError> {
    let range = keys.table(Table::OutboxHead);
    let mut heads = BTreeMap::new();
    let mut cursor = view.scan(&range.start..&range.end)?;
    while let Some((key, row)) = cursor.next()? {
        let shard = key.last_chunk::<2>();
        let shard = shard.ok_or_else(|| corrupt("malformed outbox key"))?;
        let row = rows::decode(Bytes::copy_from_slice(row))?;
        heads.insert(ShardId(u16::from_be_bytes(*shard)), row);
    }
    Ok(heads)
}

fn length(head: &OutboxHeadRow) -> u64 {
    head.next_number - head.first_number
}
