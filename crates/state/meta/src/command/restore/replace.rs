//! Replaces the cluster's definitions with the staged rows.

use std::ops::Range;

use bytes::Bytes;
use squorum_proto::meta as proto;
use squorum_store::memory::MemoryStore;
use squorum_store::{Cursor, Overlay, StoreError, Txn, View};
use squorum_types::{FEATURE_LEVEL, Feature, restored_version};

use crate::cluster::Cluster;
use crate::command::context::{Context, State};
use crate::command::{bootstrap, controls, redrive};
use crate::restore_state::RestoreState;
use crate::work::WorkKind;
use crate::{keys, read, rows};

/// The rows and counters that are taken from the backup.
struct Restored {
    rows: Vec<(Vec<u8>, Bytes)>,
    cluster: Cluster,
    restore: RestoreState,
    next_queue_id: u64,
    record_revision: u64,
}

/// Returns `false`, and changes nothing, if the staged rows are not valid metadata.
pub(super) fn run<V: View>(
    context: &mut Context<'_, V>,
    cluster: &Cluster,
    state: &mut RestoreState,
    kept_records: &[Bytes],
) -> Result<bool, StoreError> {
    let staged = read_range(&context.txn, keys::all_staged())?;
    let Some(restored) = decode(staged, state.number, context.state.clock.0) else {
        return Ok(false);
    };
    let kept = Vec::from_iter(kept_records.iter().map(|key| keys::record(key)));
    for table in [&keys::DEFINITION_TABLES[..], &keys::DISCARDED_TABLES].concat() {
        for (key, _) in read_range(&context.txn, keys::table(table))? {
            if !kept.contains(&key) {
                context.txn.delete(key);
            }
        }
    }
    delete_range(context, keys::all_staged())?;
    for (key, value) in restored.rows {
        if !kept.contains(&key) {
            context.txn.put_bytes(key, value);
        }
    }

    // Neither counter may repeat a value that this cluster or the original one has used.
    context.state.next_queue_id = context.state.next_queue_id.max(restored.next_queue_id);
    let revision = rows::get_record_revision(&context.txn)?.max(restored.record_revision) + 1;
    let row = proto::RecordRevisionRow { revision };
    rows::put(&mut context.txn, keys::record_revision(), &row);

    let source = restored.cluster;
    state.kms_cluster_id = restored.restore.kms_cluster_id.or(Some(source.id));
    let cluster = Cluster {
        receipt_handle_key: source.receipt_handle_key,
        settings: source.settings,
        ..cluster.clone()
    };
    if !source.feature_level.has(Feature::RedriveAllowPolicy) {
        redrive::apply_all_allow_policies(context, &cluster)?;
    }
    controls::start_epochs(context, &cluster)?;
    bootstrap::put_cluster(context, cluster);
    context.applied.records_changed = true;
    Ok(true)
}

/// Decodes the staged rows and adapts them to this cluster. Returns `None` if any is invalid.
fn decode(staged: Vec<(Vec<u8>, Bytes)>, number: u32, clock_ms: u64) -> Option<Restored> {
    let empty = MemoryStore::new();
    let mut backup = Overlay::new(&empty);
    for (key, value) in staged {
        backup.put_bytes(keys::unstaged(&key), value);
    }
    State::read(&backup).ok()?;
    let cluster = rows::get_cluster(&backup).ok()??;
    cluster.feature_level.check(FEATURE_LEVEL).ok()?;
    for (key, value) in read_range(&backup, keys::queues_after(None)).ok()? {
        rows::queue_record(&value).ok()?;
        let mut row: proto::QueueRow = rows::decode(value).ok()?;
        let info = row.info.as_mut()?;
        info.version = restored_version(info.version, number);
        row.purged_at_ms = row.purged_at_ms.min(clock_ms);
        rows::put(&mut backup, key, &row);
    }
    for mut item in read::work(&backup, None, usize::MAX).ok()? {
        if item.kind == WorkKind::Configure {
            item.number = restored_version(item.number, number);
            rows::put_work(&mut backup, &item);
        }
    }
    let state: proto::StateRow = rows::get(&backup, &keys::state()).ok()??;
    let mut rows = read_range(&backup, keys::table(0).start..keys::all_staged().start).ok()?;
    let is_definition = |table| keys::DEFINITION_TABLES.contains(&table);
    rows.retain(|(key, _)| keys::table_of(key).is_some_and(is_definition));
    Some(Restored {
        rows,
        cluster,
        restore: RestoreState::read(&backup).ok()?,
        next_queue_id: state.next_queue_id,
        record_revision: rows::get_record_revision(&backup).ok()?,
    })
}

fn read_range<V: View>(
    view: &V,
    range: Range<Vec<u8>>,
) -> Result<Vec<(Vec<u8>, Bytes)>, StoreError> {
    let mut cursor = view.scan(&range.start..&range.end)?;
    let mut rows = Vec::new();
    while let Some((key, _)) = cursor.next()? {
        rows.push((key.to_vec(), cursor.value_bytes().unwrap_or_default()));
    }
    Ok(rows)
}

pub(super) fn delete_range<V: View>(
    context: &mut Context<'_, V>,
    range: Range<Vec<u8>>,
) -> Result<(), StoreError> {
    for (key, _) in read_range(&context.txn, range)? {
        context.txn.delete(key);
    }
    Ok(())
}
