//! Writes the rows of one chunk.

use bytes::Bytes;
use prost::Message;
use squorum_proto::backup::Row;
use squorum_proto::queue::{LoadRows, OutboxRow, QueueRow, ShardRow};
use squorum_store::Txn;
use squorum_types::restored_version;

use crate::keys::Table;
use crate::outbox::convert_times;
use crate::restore_state::RestoreState;
use crate::shard::Shard;
use crate::step::EntryTime;
use crate::stubs::StubRow;

/// Loads the next chunk. Returns `false`, and changes nothing, if any of its rows is invalid.
pub(super) fn run<T: Txn>(shard: &mut Shard, txn: &mut T, load: &LoadRows) -> bool {
    let mut progress = shard.row.progress();
    let restore = shard.row.restore.get_or_insert_default();
    let source = ShardRow::decode(restore.source.clone()).unwrap_or_default();
    let values = load.rows.iter();
    let values = values.map(|row| restored_value(row, progress.number, &source));
    let Some(values) = values.collect::<Option<Vec<_>>>() else {
        return false;
    };
    for (row, value) in load.rows.iter().zip(values) {
        if row.key[..] == [Table::Shard as u8] {
            restore.source = Bytes::copy_from_slice(&value);
        } else {
            let key = shard.keys.of_backup_row(&row.key);
            if StubRow::decode(&key, &value).is_some() {
                shard.stubs.push(key.clone());
            }
            // Use `put` instead of `insert`, which requires that the row does not exist. Nothing
            // prevents a backup from containing a key twice.
            txn.put_bytes(key, value);
        }
    }
    progress.chunks += 1;
    restore.progress = Some(progress);
    true
}

/// Returns the value to store for a row, or `None` if the row is invalid. `source` is the backup's
/// own shard row, which precedes all other rows.
fn restored_value(row: &Row, number: u32, source: &ShardRow) -> Option<Bytes> {
    let value = row.value.clone();
    match *row.key.first()? {
        _ if row.key[..] == [Table::Shard as u8] => {
            ShardRow::decode(value.clone()).ok().map(|_| value)
        }
        table if table < Table::Queue as u8 => None,
        table if table == Table::Queue as u8 => {
            let mut queue = QueueRow::decode(value).ok()?;
            queue.version = restored_version(queue.version, number);
            Some(queue.encode_to_vec().into())
        }
        table if table == Table::Outbox as u8 => {
            // The time until the restore finishes must not count toward the message's age, but it
            // is not known yet. Times on the log clock do not depend on it.
            let mut transfer = OutboxRow::decode(value).ok()?;
            if !std::mem::replace(&mut transfer.has_log_times, true) {
                let time = EntryTime::from_row(source);
                convert_times(&mut transfer, |wall| time.to_log_clock(wall));
            }
            Some(transfer.encode_to_vec().into())
        }
        _ => Some(value),
    }
}
