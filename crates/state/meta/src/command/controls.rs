//! Changes the controls of queues, and starts the epochs of their limits.

use squorum_store::{StoreError, View};
use squorum_types::controls::{Control, Controls};

use super::context::Context;
use crate::{Cluster, QueueRecord, WorkKind, read};

/// Number of queues to read at a time.
const PAGE_ROWS: usize = 1_000;

/// Gives the controls that have these tag keys their values in `new`.
pub(super) fn change<'a, V: View>(
    context: &mut Context<'_, V>,
    cluster: &Cluster,
    mut record: QueueRecord,
    keys: impl Iterator<Item = &'a String>,
    new: &Controls,
) {
    let old = record.info.controls;
    for control in keys.filter_map(|key| Control::from_key(key)) {
        record.info.controls.copy_from(new, control);
    }
    if record.info.controls != old {
        let starts_epoch = record.info.controls.limits != old.limits;
        reconfigure(context, cluster, record, starts_epoch);
    }
}

/// Voids the credit of every limited queue. A ledger and its partitions may disagree after a shard
/// has returned to an earlier state.
pub(super) fn start_epochs<V: View>(
    context: &mut Context<'_, V>,
    cluster: &Cluster,
) -> Result<(), StoreError> {
    let mut after = None;
    loop {
        let records = read::queues(&context.txn, after, PAGE_ROWS)?;
        let Some(last) = records.last() else {
            return Ok(());
        };
        after = Some(last.info.id);
        let is_limited = |it: &QueueRecord| !it.dropping && it.info.controls.limits.is_any();
        for record in records.into_iter().filter(is_limited) {
            reconfigure(context, cluster, record, true);
        }
    }
}

fn reconfigure<V: View>(
    context: &mut Context<'_, V>,
    cluster: &Cluster,
    mut record: QueueRecord,
    starts_epoch: bool,
) {
    let info = &mut record.info;
    info.version += 1;
    if starts_epoch {
        info.limits_epoch = u64::from(info.controls.limits.is_any()) * info.version;
    }
    context.put_queue(&record);
    context.add_work(cluster, &record, WorkKind::Configure, record.info.version);
}
