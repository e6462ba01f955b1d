//! Finds the messages in a rare state through an index.
//!
//! A few in-flight or delayed messages can be scattered among millions of others, so a scan of the
//! message table would take many pages to find them. The deadline and delay indexes list exactly
//! these messages. They are sorted by time, however, so a page has to read the whole index, which
//! is only worthwhile while the index is small.

use std::ops::Range;

use squorum_store::{Cursor, StoreError, View};
use squorum_types::service::MessageState;

use super::reader::Reader;
use crate::index::IndexKey;
use crate::keys::{Table, trailing_seq};
use crate::partition::SCHEDULED;
use crate::rows::corrupt;

impl<V: View> Reader<'_, V> {
    /// Returns the sorted sequence numbers of all messages in `state`. Returns `None` if there are
    /// more than `count_max` of them, or if no index lists them.
    pub(super) fn list_if_rare(
        &self,
        state: MessageState,
        count_max: usize,
    ) -> Result<Option<Vec<u64>>, StoreError> {
        let row = &self.row;
        let count = match state {
            MessageState::Visible => row.visible,
            MessageState::InFlight => row.in_flight,
            MessageState::Delayed => row.delayed,
        };
        let Some(count) = usize::try_from(count).ok().filter(|it| *it <= count_max) else {
            return Ok(None);
        };
        let mut seqs = Vec::with_capacity(count);
        match state {
            _ if count == 0 => {}
            // The deadline index does not tell waiting messages from those in flight.
            _ if row.waiting > 0 => return Ok(None),
            MessageState::InFlight => {
                self.read_index(
                    Table::Deadline,
                    row.deadline_floor..u64::MAX,
                    count,
                    &mut seqs,
                )?;
            }
            MessageState::Delayed if !self.settings.fifo => {
                let scheduled = row.schedule_floor.max(SCHEDULED)..u64::MAX;
                for times in [row.delay_floor..SCHEDULED, scheduled] {
                    self.read_index(Table::Delay, times, count, &mut seqs)?;
                }
            }
            MessageState::Visible | MessageState::Delayed => return Ok(None),
        }
        seqs.sort_unstable();
        Ok(Some(seqs))
    }

    /// Appends the messages that an index lists under `times`, until `seqs` has `count` entries.
    fn read_index(
        &self,
        table: Table,
        times: Range<u64>,
        count: usize,
        seqs: &mut Vec<u64>,
    ) -> Result<(), StoreError> {
        if times.is_empty() {
            return Ok(());
        }
        let key = |time_ms| (time_ms, 0_u64).append_to(self.keys.start(table));
        let (start, end) = (key(times.start), key(times.end));
        let mut cursor = self.view.scan(&start..&end)?;
        while seqs.len() < count
            && let Some((key, _)) = cursor.next()?
        {
            seqs.push(trailing_seq(key).ok_or_else(|| corrupt("malformed index key"))?);
        }
        Ok(())
    }
}
