use squorum_cluster::{ClusterRecord, Disk, FileSystemDisk};
use squorum_consensus::{StartError, purge_stored};
use squorum_log::Space;
use squorum_node::disk_budget::{Budget, SpaceLevel};
use squorum_node::replicas::GroupParts;
use squorum_store::Store;

/// If disk space is low, purges the log entries that the state store already contains.
///
/// Call this before the groups start, because replaying the rest of the log needs disk space.
pub(crate) fn free_space_before_start(
    parts: &GroupParts,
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
    if budget.is_none_or(|budget| budget.level == SpaceLevel::Plenty) {
        return Ok(());
    }
    tracing::warn!(
        "disk space is low; discarding log entries that were retained for lagging followers"
    );
    // Pause compactions so that they do not compete with log replay for disk space. The
    // checkpointer enables them again later.
    if let Err(error) = parts.store.allow_compactions(false) {
        tracing::debug!(%error, "could not pause compactions");
    }
    let groups = record.placement.iter().map(|(group, _)| group);
    for group in groups.filter(|it| parts.log.state(*it).last.is_some()) {
        purge_stored(group, &parts.log, &parts.store)?;
    }
    Ok(())
}
