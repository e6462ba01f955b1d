//! Reads the messages of one partition and derives their state.

use bytes::Bytes;
use squorum_proto::queue::{DeliveryRow, PartitionRow, QueueSettings, ShardRow};
use squorum_store::{Key, StoreError, View};
use squorum_types::service::{MessageState, PeekPlace};
use squorum_types::{PartitionId, ShardId, Timestamp};

use super::PeekedRow;
use crate::index::IndexKey;
use crate::keys::{GenerationKeys, ORDINARY_LANE, ShardKeys, Table};
use crate::partition::scheduled_time;
use crate::rows::{self, corrupt};
use crate::step::EntryTime;
use crate::stored_message::{MessageHead, StoredMessage};

pub(super) struct Reader<'a, V> {
    pub(super) view: &'a V,
    pub(super) keys: GenerationKeys,
    pub(super) row: PartitionRow,
    pub(super) settings: QueueSettings,
    now: EntryTime,
}

impl<'a, V: View> Reader<'a, V> {
    /// Returns `None` if the partition does not exist.
    pub(super) fn open(
        view: &'a V,
        shard: ShardId,
        partition: PartitionId,
    ) -> Result<Option<Self>, StoreError> {
        let keys = ShardKeys::new(shard);
        let Some(row) = rows::get::<PartitionRow, _>(view, &keys.partition(partition))? else {
            return Ok(None);
        };
        let queue = crate::queues::read(view, keys, partition.queue)?;
        let shard: ShardRow = rows::get(view, &keys.shard())?.unwrap_or_default();
        Ok(Some(Reader {
            view,
            keys: keys.generation(partition, row.generation),
            row,
            settings: queue.and_then(|queue| queue.settings).unwrap_or_default(),
            now: EntryTime::from_row(&shard),
        }))
    }

    /// Decodes a message and looks up its state.
    pub(super) fn describe(&self, place: PeekPlace, row: Bytes) -> Result<PeekedRow, StoreError> {
        let (head, _) = MessageHead::decode(&row)?;
        let fifo = self.settings.fifo;
        let is_untouched = !fifo && place.lane == ORDINARY_LANE && place.seq >= self.row.cursor_seq;
        let delivery: Option<DeliveryRow> = if is_untouched {
            None
        } else {
            rows::get(self.view, &self.keys.delivery(place.seq))?
        };
        let deadline_ms = delivery.as_ref().map_or(0, |delivery| delivery.deadline_ms);
        let (state, visible_at) = if delivery.as_ref().is_some_and(|it| it.is_waiting) {
            (MessageState::Delayed, Some(Timestamp(deadline_ms)))
        } else if deadline_ms > 0 {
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
        let receive_count = delivery
            .as_ref()
            .map_or(0, |delivery| delivery.receive_count);
        let first_received_at = delivery.map(|delivery| Timestamp(delivery.first_received_at_ms));
        let first_received_at = first_received_at.filter(|_| receive_count > 0);
        let message = StoredMessage::decode(place.seq, row)?;
        Ok(PeekedRow {
            place,
            state,
            message: message.with_wall_clock(self.now),
            receive_count,
            first_received_at: first_received_at.map(|at| self.now.to_wall_clock(at)),
            visible_at: visible_at.map(|at| self.now.to_wall_clock(at)),
        })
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

    pub(super) fn key(&self, place: PeekPlace) -> Key {
        self.keys
            .start(Table::Message)
            .with([place.priority])
            .with(place.lane.to_be_bytes())
            .with(place.seq.to_be_bytes())
    }

    pub(super) fn place_of(&self, key: &[u8]) -> Result<PeekPlace, StoreError> {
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
