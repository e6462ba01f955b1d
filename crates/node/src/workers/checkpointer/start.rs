use squorum_cluster::{ClusterRecord, Disk, FileSystemDisk};
use squorum_consensus::{StartError, purge_stored};
use squorum_log::Space;
use squorum_store::Store;

use crate::disk_budget::{Budget, Level};
use crate::replicas::GroupParts;

/// To be called before the groups start: they apply what the log has beyond the store, and that takes
/// room. Where there is little, the log first gives up what the store has.
pub(crate) fn make_room<S: Store>(
    parts: &GroupParts<S>,
    record: &ClusterRecord,
) -> Result<(), StartError> {
    let path = parts.scratch.clone();
    let budget = FileSystemDisk { path }.space().map(|disk| {
        let space = Space {
            free_bytes: disk.free_bytes,
            total_bytes: disk.total_bytes,
        };
        Budget::new(space, parts.store.disk_needs())
    });
    if budget.is_none_or(|budget| budget.level == Level::Plenty) {
        return Ok(());
    }
    tracing::warn!("the disk has little room: the log gives up what is kept for others");
    // Compactions would compete with the replay for the space. The checkpointer turns them on again.
    if let Err(error) = parts.store.allow_rewrites(false) {
        tracing::debug!(%error, "cannot pause compactions");
    }
    for group in record.groups() {
        purge_stored(group, &*parts.log, &parts.store)?;
    }
    Ok(())
}
