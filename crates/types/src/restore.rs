//! The versions of queues that were restored from a backup.
//!
//! Before a restore, the cluster may have had a different queue with the same ID. The restored queue
//! therefore gets a higher version, which makes the shards reject any request that still refers to
//! the old queue, such as a waiting long poll.

/// Returns the version that a queue has after the restore with the given number.
pub fn restored_version(version: u64, restore: u32) -> u64 {
    (u64::from(restore) << u32::BITS) | (version & u64::from(u32::MAX))
}

/// Returns the number of the restore that a queue's version comes from, or 0 if the queue was
/// created in this cluster.
pub fn restore_of_version(version: u64) -> u32 {
    (version >> u32::BITS) as u32
}
