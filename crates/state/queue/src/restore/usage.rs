//! Decides whether a shard holds data that a restore must not replace.
//!
//! A new cluster is not necessarily empty. Its declared schedules run at once, and its declared
//! subscriptions are sent a confirmation request. Only data that clients have supplied is protected.
//! The shard that accepts such data records the fact, and a restore needs the consent of every shard,
//! so the origin of a transfer does not have to be tracked.

use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{Command, Outcome, PartitionRow};
use squorum_store::{Cursor, StoreError, View};
use squorum_types::Feature;

use crate::keys::Table;
use crate::restore_state::RestoreState;
use crate::rows;
use crate::shard::Shard;

impl Shard {
    /// Returns `true` if the shard may have stored or forwarded a client's message or schedule.
    pub fn has_held_messages<V: View>(&self, view: &V) -> Result<bool, StoreError> {
        // A recovery may have erased the only record that other shards hold a client's messages.
        let is_recovered = self.row.restore.as_ref().is_some_and(|it| it.is_recovered);
        if is_recovered && Feature::UnusedShards.is_enabled_at(self.feature_level()) {
            return Ok(true);
        }
        Ok(!self.row.is_unused && self.has_traces_of_messages(view)?)
    }

    /// Starts to track the use of the shard. Messages that it has held so far count as a client's.
    pub(crate) fn start_tracking_use<V: View>(&mut self, view: &V) -> Result<(), StoreError> {
        self.row.is_unused = Feature::UnusedShards.is_enabled_at(self.feature_level())
            && !self.has_traces_of_messages(view)?;
        Ok(())
    }

    /// Records that the shard is in use if a command has stored a client's data.
    pub(crate) fn track_use(&mut self, command: &Command, outcome: &Outcome) {
        let is_from_client = match &command.operation {
            Some(Operation::Send(_)) => true,
            Some(Operation::Publish(publish)) => !publish.is_replaceable,
            Some(Operation::ReplaceNamed(replace)) => !replace.is_replaceable,
            _ => false,
        };
        if is_from_client && !matches!(outcome.kind, Some(Kind::Rejected(_))) {
            self.row.is_unused = false;
        }
    }

    /// A message that was never received leaves no trace once its queue has been deleted.
    fn has_traces_of_messages<V: View>(&self, view: &V) -> Result<bool, StoreError> {
        let has_delivered = self.row.next_delivery_number > self.row.seq_floor().max(1);
        let has_forwarded = self.outbox.first_numbers().next().is_some();
        if has_delivered || has_forwarded || self.partitions.has_cached_sends() {
            return Ok(true);
        }
        let range = self.keys.table(Table::Partition);
        let mut cursor = view.scan(&range.start..&range.end)?;
        while cursor.advance()? {
            let row: PartitionRow = rows::decode(cursor.value_bytes().unwrap_or_default())?;
            if row.next_seq > 1 {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
