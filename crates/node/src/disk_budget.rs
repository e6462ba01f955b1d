//! Calculates how much disk space is available for new messages.
//!
//! When a disk fills up, sends are rejected first. Receives, deletes, visibility changes and purges
//! continue, but they need disk space too. They append log entries and produce rows that must be
//! flushed, and deleted rows release their space only after a compaction has written new files. The
//! following space is reserved for those writes:
//!
//! | purpose | reserved space |
//! |---|---|
//! | flush | the maximum size of the state store's memtables |
//! | compaction | the input of one compaction, or the size of all files if that is smaller |
//! | write-ahead log | 1/16 of the disk, between 4 and 64 MiB |
//!
//! Dead letters and redrives may use half of the space for a compaction, because they free as much
//! as they write.
//!
//! The reserve for the log can be small because every checkpoint purges the log, and checkpoints
//! run more often when space is low.

use squorum_log::Space;
use squorum_store::DiskNeeds;

const MIB: u64 = 1 << 20;

/// Space that we assume a member needs for a log segment and its memtables. This is used for
/// members that report only their free and total disk space.
const PEER_RESERVE_BYTES: u64 = 192 * MIB;

/// A queue requires one byte of headroom for every `QUEUE_SHARE` bytes that it stores.
const QUEUE_SHARE: u64 = 32;
/// Disk usage is expected to fluctuate by up to the size of the disk divided by this value. It
/// fluctuates because the log grows between purges and because flushes write data in bursts.
const FLUCTUATION_SHARE: u64 = 16;
const FLUCTUATION_BYTES_MAX: u64 = 64 * MIB;
/// We assume that file system overhead and the space reserved for the log together take up the size
/// of the disk divided by this value.
const OVERHEAD_SHARE: u64 = 10;

/// Returns how much usable space the disk must have before a queue that already holds `held_bytes`
/// may accept more messages.
pub fn required_headroom(held_bytes: u64, space: Space) -> u64 {
    let fluctuation_bytes = FLUCTUATION_BYTES_MAX.min(space.total_bytes / FLUCTUATION_SHARE);
    held_bytes / QUEUE_SHARE + held_bytes.min(fluctuation_bytes)
}

/// Returns how large the state store could grow on this disk if the disk contained no other files.
pub fn state_bytes_max(space: Space, reserve_bytes: u64) -> u64 {
    let usable_bytes = space.total_bytes - space.total_bytes / OVERHEAD_SHARE;
    usable_bytes.saturating_sub(reserve_bytes)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SpaceLevel {
    Plenty,
    /// Space is running low. The node frees any space that it was using only to improve performance
    /// or to help lagging followers catch up.
    Tight,
    /// No usable space is left, and sends are rejected.
    Full,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    pub level: SpaceLevel,
    /// Space available for new messages.
    pub usable_bytes: u64,
    /// Space reserved for all writes other than sends.
    pub reserve_bytes: u64,
    /// The part of the reserve that is still available to dead letters and redrives.
    pub move_reserve_bytes: u64,
    /// Space available for the output files of a compaction.
    pub rewrite_bytes: u64,
    /// Space available to a compaction if it also borrows the space that is reserved for the log.
    ///
    /// A compaction may use this much only if there is no other way to reclaim deleted rows.
    /// Borrowing the space is safe because the log also keeps a reserve of its own, and because the
    /// log waits for space instead of failing.
    pub rewrite_bytes_max: u64,
    /// Whether there is enough space for the state store to run automatic compactions.
    pub allows_auto_compaction: bool,
}

impl Budget {
    pub fn new(space: Space, needs: DiskNeeds) -> Budget {
        let log_bytes = (space.total_bytes / 16).clamp(4 * MIB, 64 * MIB);
        let rewrite_bytes_max = space.free_bytes.saturating_sub(needs.flush_bytes);
        let rewrite_bytes = rewrite_bytes_max.saturating_sub(log_bytes);
        let usable_bytes =
            rewrite_bytes.saturating_sub(needs.compaction_bytes + needs.overflow_bytes);
        let reserve_bytes = needs.flush_bytes + needs.compaction_bytes + log_bytes;
        let move_bytes =
            rewrite_bytes.saturating_sub(needs.compaction_bytes / 2 + needs.overflow_bytes);
        let level = match usable_bytes {
            0 => SpaceLevel::Full,
            usable if usable < reserve_bytes => SpaceLevel::Tight,
            _ => SpaceLevel::Plenty,
        };
        Budget {
            level,
            usable_bytes,
            reserve_bytes,
            move_reserve_bytes: move_bytes - usable_bytes,
            rewrite_bytes,
            rewrite_bytes_max,
            // Allow compactions as long as half of their worst-case space is available, since most
            // of them need no more than that. Sends are rejected long before the free space falls
            // this low.
            allows_auto_compaction: rewrite_bytes >= needs.compaction_bytes / 2,
        }
    }

    /// Estimates the usable space of a member that reports only its free and total space.
    pub(crate) fn estimate_peer_usable_bytes(free_bytes: u64, total_bytes: u64) -> u64 {
        free_bytes.saturating_sub(PEER_RESERVE_BYTES.min(total_bytes / 8))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn budget(free_mib: u64, total_mib: u64) -> Budget {
        let space = Space {
            free_bytes: free_mib * MIB,
            total_bytes: total_mib * MIB,
        };
        let needs = DiskNeeds {
            flush_bytes: 8 * MIB,
            compaction_bytes: 40 * MIB,
            overflow_bytes: 0,
        };
        Budget::new(space, needs)
    }

    #[test]
    fn sends_are_rejected_before_compactions_stop() {
        // The reserve is 80 MiB: 8 for a flush, 40 for a compaction and 32 for the log.
        assert_eq!(budget(512, 512).level, SpaceLevel::Plenty);
        assert_eq!(budget(159, 512).level, SpaceLevel::Tight);
        assert_eq!(budget(159, 512).usable_bytes, 79 * MIB);
        let full = budget(80, 512);
        assert_eq!((full.level, full.usable_bytes), (SpaceLevel::Full, 0));
        assert_eq!(full.rewrite_bytes, 40 * MIB);
        assert_eq!(full.rewrite_bytes_max, 72 * MIB);
        assert!(full.allows_auto_compaction);
        assert!(!budget(59, 512).allows_auto_compaction);
        assert_eq!(budget(0, 512).rewrite_bytes, 0);
    }

    #[test]
    fn moves_stop_after_sends_and_before_compactions() {
        let move_reserve_mib = |free_mib| budget(free_mib, 512).move_reserve_bytes / MIB;
        assert_eq!([512, 80, 70, 60].map(move_reserve_mib), [20, 20, 10, 0]);
        assert!(budget(60, 512).allows_auto_compaction);
    }

    #[test]
    fn the_peer_estimate_reserves_a_log_segment() {
        let usable = |free_mib, total_mib| {
            Budget::estimate_peer_usable_bytes(free_mib * MIB, total_mib * MIB)
        };
        assert_eq!(usable(200, 4096), 8 * MIB);
        assert_eq!(usable(150, 4096), 0);
        assert_eq!(usable(150, 512), 86 * MIB);
    }
}
