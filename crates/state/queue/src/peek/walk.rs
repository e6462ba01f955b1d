//! Collects one page of messages in key order.

use std::ops::Range;

use bytes::Bytes;
use squorum_store::{Cursor, Key, StoreError, View};
use squorum_types::service::{MessageState, PeekPlace};

use super::reader::Reader;
use super::{PeekBounds, PeekSelection, Peeked};
use crate::keys::{INDEXED_LANE, ORDINARY_LANE, Table};
use crate::rows::corrupt;
use crate::stored_message::StoredMessage;

pub(super) struct Walk<'a, V> {
    reader: &'a Reader<'a, V>,
    selection: PeekSelection<'a>,
    bounds: PeekBounds,
    page: Peeked,
    /// Total size of the examined messages.
    bytes: usize,
}

impl<'a, V: View> Walk<'a, V> {
    pub(super) fn new(
        reader: &'a Reader<'a, V>,
        selection: PeekSelection<'a>,
        bounds: PeekBounds,
    ) -> Self {
        Walk {
            reader,
            selection,
            bounds,
            page: Peeked::default(),
            bytes: 0,
        }
    }

    pub(super) fn run(mut self, from: Option<PeekPlace>) -> Result<Peeked, StoreError> {
        let listed = match self.selection.state {
            Some(state) => self.reader.list_if_rare(state, self.bounds.rows)?,
            None => None,
        };
        self.page.next = match listed {
            Some(seqs) => self.look_up(&seqs, from)?,
            None => self.scan(from)?,
        };
        Ok(self.page)
    }

    /// Examines the rows of the message table. Returns the position of the next page.
    fn scan(&mut self, from: Option<PeekPlace>) -> Result<Option<PeekPlace>, StoreError> {
        let reader = self.reader;
        for range in self.ranges() {
            let start = match from {
                Some(place) => range.start.max(reader.key(place)),
                None => range.start,
            };
            let mut cursor = reader.view.scan(&start..&range.end)?;
            while let Some((key, _)) = cursor.next()? {
                let place = reader.place_of(key)?;
                if self.is_full() {
                    return Ok(Some(place));
                }
                let row = cursor.value_bytes();
                let row = row.ok_or_else(|| corrupt("missing row in the message table"))?;
                self.examine(place, row)?;
            }
        }
        Ok(None)
    }

    /// Examines the messages with the given sorted sequence numbers, in the same order as a scan.
    /// Returns the position of the next page.
    fn look_up(
        &mut self,
        seqs: &[u64],
        from: Option<PeekPlace>,
    ) -> Result<Option<PeekPlace>, StoreError> {
        let reader = self.reader;
        for lane in [ORDINARY_LANE, INDEXED_LANE] {
            let keys = seqs.iter().map(|seq| reader.keys.message(lane, *seq));
            for key in keys {
                let place = reader.place_of(&key)?;
                if Some(place) < from {
                    continue;
                }
                let Some(row) = reader.view.get(&key)? else {
                    continue;
                };
                if self.is_full() {
                    return Ok(Some(place));
                }
                self.examine(place, row)?;
            }
        }
        Ok(None)
    }

    fn is_full(&self) -> bool {
        self.page.messages.len() >= self.bounds.messages
            || self.page.rows >= self.bounds.rows
            || self.bytes >= self.bounds.bytes
    }

    fn examine(&mut self, place: PeekPlace, row: Bytes) -> Result<(), StoreError> {
        self.page.rows += 1;
        self.bytes += row.len();
        if (self.selection.accepts)(&StoredMessage::decode(place.seq, row.clone())?) {
            let message = self.reader.describe(place, row)?;
            let wanted = self.selection.state;
            if wanted.is_none_or(|state| state == message.state) {
                self.page.messages.push(message);
            }
        }
        Ok(())
    }

    /// Returns the key ranges to scan for messages in the requested state, in ascending order.
    ///
    /// The ranges for the ordinary and indexed lanes start at the head of the partition, because
    /// there are no messages before it.
    fn ranges(&self) -> [Range<Key>; 3] {
        let Reader { keys, row, .. } = self.reader;
        let (head, end) = (row.head_seq, u64::MAX);
        let mature = row.mature_seq.max(head);
        let ordinary = match (self.reader.settings.fifo, self.selection.state) {
            (_, None) | (false, Some(MessageState::Visible)) => head..end,
            (true, Some(MessageState::Delayed)) if row.waiting > 0 => head..end,
            (true, Some(MessageState::Delayed)) => mature..end,
            (true, Some(_)) => head..mature,
            (false, Some(MessageState::Delayed)) if row.waiting == 0 => head..head,
            (false, Some(_)) => head..row.cursor_seq.max(head),
        };
        [
            keys.messages_in(ORDINARY_LANE, ordinary),
            keys.message(ORDINARY_LANE + 1, 0)..keys.message(INDEXED_LANE, 0),
            keys.message(INDEXED_LANE, head)..keys.table(Table::Message).end,
        ]
    }
}
