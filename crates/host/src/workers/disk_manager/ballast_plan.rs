//! Decides when to grow and when to release the ballast files.
//!
//! We release the ballast as late as possible, and only a part of it at a time. This is because
//! another program may still be filling the disk, in which case it would consume any space that we
//! freed.

use std::time::Duration;

use squorum_log::Space;
use squorum_node::disk_budget::{Budget, required_headroom};
use squorum_store::DiskNeeds;

const MIB: u64 = 1 << 20;
const BALLAST_BYTES_MIN: u64 = 32 * MIB;
const BALLAST_BYTES_MAX: u64 = 1024 * MIB;
/// The ballast is limited to the size of the disk divided by this value.
const DISK_SHARE: u64 = 8;
const RELEASE_INTERVAL: Duration = Duration::from_secs(5);
/// Number of ballast files to hold back as a last resort. They are released only if the write-ahead
/// log stalls or the node restarts.
const LAST_FILES: u64 = 2;
/// If free space drops by more than this amount between two checks, the disk is assumed to still be
/// filling up.
const FALL_BYTES: u64 = MIB;

#[derive(Clone, Copy, Debug)]
pub(super) struct Disk {
    pub(super) space: Space,
    pub(super) previous_free_bytes: u64,
    pub(super) needs: DiskNeeds,
    /// The combined size of the state store and the write-ahead log.
    pub(super) data_bytes: u64,
    pub(super) ballast_bytes: u64,
    pub(super) since_release: Duration,
    pub(super) is_log_stalled: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Keep,
    Grow(u64),
    Release(u64),
}

pub(super) fn file_bytes(space: Space) -> u64 {
    (space.total_bytes / 64 / MIB).clamp(1, 8) * MIB
}

pub(super) fn next_step(disk: &Disk) -> Step {
    let (space, file_bytes) = (disk.space, file_bytes(disk.space));
    if disk.is_log_stalled && disk.ballast_bytes > 0 {
        return Step::Release(file_bytes);
    }
    let is_starved =
        space.free_bytes < disk.needs.flush_bytes + disk.needs.overflow_bytes + 2 * MIB;
    let is_steady = space.free_bytes.saturating_add(FALL_BYTES) >= disk.previous_free_bytes;
    let spare_bytes = disk.ballast_bytes.saturating_sub(LAST_FILES * file_bytes);
    if is_starved && is_steady && disk.since_release >= RELEASE_INTERVAL && spare_bytes >= MIB {
        return Step::Release((disk.ballast_bytes / 2).min(spare_bytes));
    }
    // The space in the ballast only has to keep the node working until consumers have drained the
    // queues. A node that stores little data therefore needs only a small ballast.
    let budget = Budget::new(space, disk.needs);
    let wanted_bytes = (budget.reserve_bytes)
        .min(disk.data_bytes.clamp(BALLAST_BYTES_MIN, BALLAST_BYTES_MAX))
        .min(space.total_bytes / DISK_SHARE);
    let missing_bytes = wanted_bytes.saturating_sub(disk.ballast_bytes);
    // Only grow the ballast into space that we can spare, so that it never causes sends to be
    // rejected.
    let growable_bytes =
        (budget.usable_bytes).saturating_sub(2 * required_headroom(disk.data_bytes, space));
    match missing_bytes.min(growable_bytes) {
        bytes if bytes >= file_bytes => Step::Grow(bytes),
        _ => Step::Keep,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn disk(free_mib: u64, ballast_mib: u64) -> Disk {
        Disk {
            space: Space {
                free_bytes: free_mib * MIB,
                total_bytes: 320 * MIB,
            },
            previous_free_bytes: free_mib * MIB,
            needs: DiskNeeds {
                flush_bytes: 8 * MIB,
                compaction_bytes: 32 * MIB,
                overflow_bytes: 0,
            },
            data_bytes: 100 * MIB,
            ballast_bytes: ballast_mib * MIB,
            since_release: Duration::MAX,
            is_log_stalled: false,
        }
    }

    #[test]
    fn the_ballast_grows_only_into_spare_space() {
        assert_eq!(next_step(&disk(200, 0)), Step::Grow(40 * MIB));
        assert_eq!(next_step(&disk(200, 40)), Step::Keep);
        assert!(matches!(next_step(&disk(130, 0)), Step::Grow(bytes) if bytes < 30 * MIB));
        assert_eq!(next_step(&disk(100, 0)), Step::Keep);
    }

    #[test]
    fn half_is_released_once_the_disk_has_stopped_filling() {
        let full = disk(0, 40);
        let filling = Disk {
            previous_free_bytes: 50 * MIB,
            ..full
        };
        assert_eq!(next_step(&filling), Step::Keep);
        assert_eq!(next_step(&full), Step::Release(20 * MIB));
        let just_released = Disk {
            since_release: Duration::from_secs(1),
            ..full
        };
        assert_eq!(next_step(&just_released), Step::Keep);
    }

    #[test]
    fn the_last_files_are_kept_for_a_stalled_log() {
        assert_eq!(next_step(&disk(0, 10)), Step::Keep);
        let stalled = Disk {
            is_log_stalled: true,
            ..disk(0, 10)
        };
        assert_eq!(next_step(&stalled), Step::Release(5 * MIB));
    }
}
