//! Divides the `--memtable-mib` budget between the store's write buffer and RocksDB's memtables.

const MIB: usize = 1 << 20;
/// If the budget is no larger than this, all of it goes to the memtables. The write buffer then
/// gets one sixteenth of the budget on top.
const BASE_BYTES: usize = 128 * MIB;
/// Limits how far the write buffer grows when the budget exceeds [`BASE_BYTES`]. The buffer gets a
/// quarter of the excess, up to this amount.
const GROWTH_BYTES_MAX: usize = 88 * MIB;
/// The write buffer can use up to this many times its nominal size. During a spill, memory holds
/// the new rows, the most recently spilled rows and RocksDB's copy of those rows.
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
