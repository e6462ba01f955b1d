//! Divides the `--memtable-mib` budget between the store's write buffer and RocksDB's memtables.

const MIB: usize = 1 << 20;
/// Up to this size, the whole memory budget goes to the memtables. In that case, the write buffer
/// is allocated in addition to the budget, and is one sixteenth of its size.
const BASE_BYTES: usize = 128 * MIB;
/// If the memory budget exceeds [`BASE_BYTES`], a quarter of the excess is added to the write
/// buffer. This constant is the most that can be added.
const GROWTH_BYTES_MAX: usize = 88 * MIB;
/// The write buffer's peak memory usage, as a multiple of its nominal size.
///
/// While the buffer is spilling to RocksDB, three sets of rows are in memory: the new rows, the
/// most recently spilled rows, and RocksDB's copy of the spilled rows.
const COPIES: usize = 3;

pub(super) struct RecentWrites {
    pub(super) spill_bytes: usize,
    pub(super) memtable_bytes: usize,
}

impl RecentWrites {
    pub(super) fn within(bytes: usize) -> RecentWrites {
        let growth = (bytes.saturating_sub(BASE_BYTES) / 4).min(GROWTH_BYTES_MAX);
        RecentWrites {
            spill_bytes: bytes.min(BASE_BYTES) / 16 + growth,
            memtable_bytes: bytes - COPIES * growth,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memtables_shrink_as_the_buffer_grows() {
        for (all, spill, memtables) in [(16, 1, 16), (128, 8, 128), (256, 40, 160), (512, 96, 248)]
        {
            let shares = RecentWrites::within(all * MIB);
            assert_eq!(shares.spill_bytes, spill * MIB);
            assert_eq!(shares.memtable_bytes, memtables * MIB);
        }
    }
}
