//! Read-only access to the messages in a partition. Peeking does not receive messages or modify any
//! state.
//!
//! A peek scans the message table in key order. A message's key never changes, so paging neither
//! repeats nor skips a message that remains in the partition. The state of each message is derived
//! from its delivery row and the delay index, as described in [`crate::partition`].

use std::ops::Range;

use bytes::Bytes;
use squorum_proto::queue::{DeliveryRow, PartitionRow, QueueSettings, ShardRow};
use squorum_store::{Cursor, Key, StoreError, View};
use squorum_types::service::{MessageState, PeekPlace};
use squorum_types::{PartitionId, ShardId, Timestamp};

use crate::index::IndexKey;
use crate::keys::{GenerationKeys, INDEXED_LANE, ORDINARY_LANE, ShardKeys, Table};
use crate::partition::scheduled_time;
use crate::rows::{self, corrupt};
use crate::step::EntryTime;
use crate::stored_message::{MessageHead, StoredMessage};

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

/// A message returned by a peek. All timestamps are wall-clock times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeekedRow {
    pub place: PeekPlace,
    pub message: StoredMessage,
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

/// Returns a page of the messages that are in the given state.
///
/// The page starts at `from`. If `from` is `None`, or if the partition has been purged since that
/// position was returned, the page starts at the beginning.
pub fn peek<V: View>(
    view: &V,
    shard: ShardId,
    partition: PartitionId,
    state: MessageState,
    from: Option<PeekPlace>,
    bounds: PeekBounds,
) -> Result<Peeked, StoreError> {
    let keys = ShardKeys::new(shard);
    let Some(row) = rows::get::<PartitionRow, _>(view, &keys.partition(partition))? else {
        return Ok(Peeked::default());
    };
    let queue = crate::queues::read(view, keys, partition.queue)?;
    let settings = queue.and_then(|queue| queue.settings).unwrap_or_default();
    let shard: ShardRow = rows::get(view, &keys.shard())?.unwrap_or_default();
    let walk = Walk {
        view,
        keys: keys.generation(partition, row.generation),
        row,
        settings,
        now: EntryTime::from_row(&shard),
        state,
    };
    walk.run(from, bounds)
}

struct Walk<'a, V> {
    view: &'a V,
    keys: GenerationKeys,
    row: PartitionRow,
    settings: QueueSettings,
    now: EntryTime,
    state: MessageState,
}

impl<V: View> Walk<'_, V> {
    fn run(&self, from: Option<PeekPlace>, bounds: PeekBounds) -> Result<Peeked, StoreError> {
        let from = from.filter(|place| place.generation == self.row.generation);
        let mut peeked = Peeked::default();
        let mut bytes = 0;
        for range in self.ranges() {
            let start = match from {
                Some(place) => range.start.max(self.key(place)),
                None => range.start,
            };
            let mut cursor = self.view.scan(&start..&range.end)?;
            while let Some((key, _)) = cursor.next()? {
                let place = self.place_of(key)?;
                if peeked.messages.len() >= bounds.messages
                    || peeked.rows >= bounds.rows
                    || bytes >= bounds.bytes
                {
                    peeked.next = Some(place);
                    return Ok(peeked);
                }
                let row = cursor.value_bytes();
                let row = row.ok_or_else(|| corrupt("missing row in the message table"))?;
                peeked.rows += 1;
                bytes += row.len();
                peeked.messages.extend(self.read_if_in_state(place, row)?);
            }
        }
        Ok(peeked)
    }

    /// Returns the key ranges to scan for messages in the requested state, in ascending order.
    ///
    /// The ranges for the ordinary and indexed lanes start at the head of the partition, because
    /// there are no messages before it.
    fn ranges(&self) -> [Range<Key>; 3] {
        let (head, end) = (self.row.head_seq, u64::MAX);
        let mature = self.row.mature_seq.max(head);
        let ordinary = match (self.settings.fifo, self.state) {
            (true, MessageState::Delayed) => mature..end,
            (true, _) => head..mature,
            (false, MessageState::Visible) => head..end,
            (false, MessageState::InFlight) => head..self.row.cursor_seq.max(head),
            (false, MessageState::Delayed) => head..head,
        };
        let delayed = self.keys.message(INDEXED_LANE, head);
        [
            self.keys.message(ORDINARY_LANE, ordinary.start)
                ..self.keys.message(ORDINARY_LANE, ordinary.end),
            self.keys.message(ORDINARY_LANE + 1, 0)..self.keys.message(INDEXED_LANE, 0),
            delayed..self.keys.table(Table::Message).end,
        ]
    }

    /// Decodes a message and returns it if it is in the requested state.
    fn read_if_in_state(
        &self,
        place: PeekPlace,
        row: Bytes,
    ) -> Result<Option<PeekedRow>, StoreError> {
        let (head, _) = MessageHead::decode(&row)?;
        let fifo = self.settings.fifo;
        let is_untouched = !fifo && place.lane == ORDINARY_LANE && place.seq >= self.row.cursor_seq;
        let delivery: Option<DeliveryRow> = if is_untouched {
            None
        } else {
            rows::get(self.view, &self.keys.delivery(place.seq))?
        };
        let deadline_ms = delivery.as_ref().map_or(0, |delivery| delivery.deadline_ms);
        let (state, visible_at) = if deadline_ms > 0 {
            (MessageState::InFlight, Some(Timestamp(deadline_ms)))
        } else if fifo && place.seq >= self.row.mature_seq {
            let mature_at = head.sent_at.plus_ms(self.settings.delay_ms);
            (MessageState::Delayed, Some(mature_at))
        } else if delivery.is_none() && self.is_delayed(place, &head)? {
            let scheduled_message =
                scheduled_time(head.due).map(|deliver_at| self.now.to_log_clock(deliver_at));
            (
                MessageState::Delayed,
                Some(scheduled_message.unwrap_or(head.due)),
            )
        } else {
            (MessageState::Visible, None)
        };
        if state != self.state {
            return Ok(None);
        }
        let receive_count = delivery
            .as_ref()
            .map_or(0, |delivery| delivery.receive_count);
        let first_received_at = delivery.map(|delivery| Timestamp(delivery.first_received_at_ms));
        let first_received_at = first_received_at.filter(|_| receive_count > 0);
        let message = StoredMessage::decode(place.seq, row)?;
        Ok(Some(PeekedRow {
            place,
            message: message.with_wall_clock(self.now),
            receive_count,
            first_received_at: first_received_at.map(|at| self.now.to_wall_clock(at)),
            visible_at: visible_at.map(|at| self.now.to_wall_clock(at)),
        }))
    }

    /// Returns `true` if a message is still delayed according to the delay index. Only call this
    /// for messages that have never been received.
    fn is_delayed(&self, place: PeekPlace, head: &MessageHead) -> Result<bool, StoreError> {
        if head.due <= head.sent_at {
            return Ok(false);
        }
        let key = (head.due.0, place.seq).append_to(self.keys.start(Table::Delay));
        self.view.contains(&key)
    }

    fn key(&self, place: PeekPlace) -> Key {
        self.keys
            .start(Table::Message)
            .with([place.priority])
            .with(place.lane.to_be_bytes())
            .with(place.seq.to_be_bytes())
    }

    fn place_of(&self, key: &[u8]) -> Result<PeekPlace, StoreError> {
        let place = || {
            let (priority, rest) = key.get(GenerationKeys::PREFIX_BYTES..)?.split_first()?;
            let (lane, seq) = rest.split_first_chunk::<4>()?;
            Some(PeekPlace {
                generation: self.row.generation,
                priority: *priority,
                lane: u32::from_be_bytes(*lane),
                seq: u64::from_be_bytes(*seq.first_chunk::<8>()?),
            })
        };
        place().ok_or_else(|| corrupt("malformed message key"))
    }
}
