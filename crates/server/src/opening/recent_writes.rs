//! How the store's buffer and RocksDB's memtables share the memory of `--memtable-mib`.

const MIB: usize = 1 << 20;
/// Memtables have all of so much, and the buffer a sixteenth beside it.
const BASE_BYTES: usize = 128 * MIB;
/// The buffer grows by a quarter of what lies beyond, and by so much at most.
const GROWTH_BYTES_MAX: usize = 88 * MIB;
/// The buffer holds young rows and those spilled last, and RocksDB a copy of these during a spill.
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
    fn memtables_pay_for_what_the_buffer_grows_by() {
        for (all, spill, memtables) in [(16, 1, 16), (128, 8, 128), (256, 40, 160), (512, 96, 248)]
        {
            let shares = RecentWrites::within(all * MIB);
            assert_eq!(shares.spill_bytes, spill * MIB);
            assert_eq!(shares.memtable_bytes, memtables * MIB);
        }
    }
}
