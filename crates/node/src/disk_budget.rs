//! How much of a disk may still go to messages.
//!
//! Sends fill the disk, so they are refused first. Receives, deletes, changes of visibility and purges
//! go on, and they write, too: entries of the log, rows that a flush brings to the disk, and, before
//! deleted rows give their space back, the files that are written in their place. Space for all of that
//! is kept free:
//!
//! | for | bytes |
//! |---|---|
//! | a flush | the store's memtables, full |
//! | rewriting files | what one compaction reads, at most all files |
//! | the log | a sixteenth of the disk, from 4 to 64 MiB: it is purged at every checkpoint, which come early |

use squorum_log::Space;
use squorum_store::DiskNeeds;

const MIB: u64 = 1 << 20;

/// What is kept free on another member's disk, of which no more is known than its size: for a segment
/// and the memtables.
const OTHERS_BYTES: u64 = 192 * MIB;

/// For every so many bytes that a queue holds, it must leave one byte of room.
const QUEUE_SHARE: u64 = 32;
/// One in so many bytes of a disk comes and goes by itself: the log grows until it is purged, and a flush
/// brings to the disk at once what came over a while.
const SWING_SHARE: u64 = 16;
const SWING_BYTES_MAX: u64 = 64 * MIB;
/// One in so many bytes of a disk is assumed to go to the file system and to the log's reserve.
const OVERHEAD_SHARE: u64 = 10;

/// Returns the room below which a queue that holds `held_bytes` takes no more messages.
pub(crate) fn room_to_leave(held_bytes: u64, space: Space) -> u64 {
    let swing_bytes = SWING_BYTES_MAX.min(space.total_bytes / SWING_SHARE);
    held_bytes / QUEUE_SHARE + held_bytes.min(swing_bytes)
}

/// Returns the size of the largest state that a disk could hold if it had no other files.
pub(crate) fn state_bytes_max(space: Space, reserve_bytes: u64) -> u64 {
    let usable_bytes = space.total_bytes - space.total_bytes / OVERHEAD_SHARE;
    usable_bytes.saturating_sub(reserve_bytes)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Level {
    Plenty,
    /// The node gives up what it keeps for others or for speed.
    Tight,
    /// Sends are refused.
    Full,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Budget {
    pub(crate) level: Level,
    /// Bytes for messages that are still to come.
    pub(crate) usable_bytes: u64,
    /// Bytes that are kept free for everything but sends.
    pub(crate) reserve_bytes: u64,
    /// Bytes for files that are written in the place of others.
    pub(crate) rewrite_bytes: u64,
    /// `rewrite_bytes` and the log's share, for when deleted rows would otherwise keep their space for
    /// ever: the log has a reserve of its own and can wait.
    pub(crate) rewrite_bytes_max: u64,
    /// The store has enough room to rewrite files by itself.
    pub(crate) store_may_rewrite: bool,
}

impl Budget {
    pub(crate) fn new(space: Space, needs: DiskNeeds) -> Budget {
        let log_bytes = (space.total_bytes / 16).clamp(4 * MIB, 64 * MIB);
        let rewrite_bytes_max = space.free_bytes.saturating_sub(needs.flush_bytes);
        let rewrite_bytes = rewrite_bytes_max.saturating_sub(log_bytes);
        let usable_bytes = rewrite_bytes.saturating_sub(needs.rewrite_bytes);
        let reserve_bytes = needs.flush_bytes + needs.rewrite_bytes + log_bytes;
        let level = match usable_bytes {
            0 => Level::Full,
            room if room < reserve_bytes => Level::Tight,
            _ => Level::Plenty,
        };
        Budget {
            level,
            usable_bytes,
            reserve_bytes,
            rewrite_bytes,
            rewrite_bytes_max,
            // Half of it is what most compactions need, and sends are refused long before.
            store_may_rewrite: rewrite_bytes >= needs.rewrite_bytes / 2,
        }
    }

    /// What messages may still take on another member's disk.
    pub(crate) fn room_of_other(free_bytes: u64, total_bytes: u64) -> u64 {
        free_bytes.saturating_sub(OTHERS_BYTES.min(total_bytes / 8))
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
            rewrite_bytes: 40 * MIB,
        };
        Budget::new(space, needs)
    }

    #[test]
    fn sends_end_before_what_makes_room_does() {
        // 8 for a flush, 40 for rewriting, 32 for the log.
        assert_eq!(budget(512, 512).level, Level::Plenty);
        assert_eq!(budget(159, 512).level, Level::Tight);
        assert_eq!(budget(159, 512).usable_bytes, 79 * MIB);
        let full = budget(80, 512);
        assert_eq!((full.level, full.usable_bytes), (Level::Full, 0));
        assert_eq!(full.rewrite_bytes, 40 * MIB);
        assert_eq!(full.rewrite_bytes_max, 72 * MIB);
        assert!(full.store_may_rewrite);
        assert!(!budget(59, 512).store_may_rewrite);
        assert_eq!(budget(0, 512).rewrite_bytes, 0);
    }

    #[test]
    fn another_member_is_left_room_for_its_next_segment() {
        let room = |free_mib, total_mib| Budget::room_of_other(free_mib * MIB, total_mib * MIB);
        assert_eq!(room(200, 4096), 8 * MIB);
        assert_eq!(room(150, 4096), 0);
        assert_eq!(room(150, 512), 86 * MIB);
    }
}
