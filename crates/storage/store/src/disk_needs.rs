/// The amount of disk space that must be kept free for a store's flushes and compactions. This is
/// needed even if nothing more is committed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskNeeds {
    /// Maximum number of bytes that a flush can write.
    pub flush_bytes: u64,
    /// Temporary space that a compaction needs before it can delete its input files. Without it,
    /// the space used by deleted rows can never be reclaimed.
    pub compaction_bytes: u64,
    /// Size of the committed rows that are still in memory, as far as `flush_bytes` does not cover
    /// them. This is zero unless commits are outpacing the disk or the disk is full.
    pub overflow_bytes: u64,
}
