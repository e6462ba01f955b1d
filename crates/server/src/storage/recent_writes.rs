//! Divides the `--memtable-mib` budget between the store's write buffer and RocksDB's memtables.

const MIB: usize = 1 << 20;
/// Up to this size, the memtables get the whole budget and the write buffer gets an additional
/// sixteenth.
const BASE_BYTES: usize = 128 * MIB;
/// Maximum additional size of the write buffer. The buffer grows by a quarter of the budget in
/// excess of [`BASE_BYTES`].
const GROWTH_BYTES_MAX: usize = 88 * MIB;
/// Number of buffer-sized allocations that can exist at the same time: the new rows, the most
/// recently spilled rows, and RocksDB's copy of those rows during a spill.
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
