//! Limits the rate at which a shard moves messages into its outbox while disk space is low.
//!
//! A message that moves to another queue is written again before the space of its old copy is
//! freed. The leader therefore states in each entry how much it may move.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};

/// An entry states its limit only if the allowance is smaller than this. A larger limit would have
/// no effect, because the state machine has a limit of its own.
const STATED_BYTES_MAX: i64 = 4 << 20;
/// Number of unused shares that accumulate. Dead letters that had to wait return together after that
/// many intervals.
const SAVED_SHARES: u64 = 4;

/// The number of bytes that a shard may still move. An entry moves whole messages, so the number can
/// become negative, and the following refills then pay off the debt. Clones share the number.
#[derive(Clone, Debug)]
pub(crate) struct MoveAllowance {
    left_bytes: Arc<AtomicI64>,
    is_used: Arc<AtomicBool>,
}

impl MoveAllowance {
    pub(super) fn unlimited() -> MoveAllowance {
        MoveAllowance {
            left_bytes: Arc::new(AtomicI64::new(i64::MAX)),
            is_used: Arc::default(),
        }
    }

    /// Adds the share of one interval.
    pub(crate) fn refill(&self, share_bytes: u64) {
        let bytes_max = 0_i64.saturating_add_unsigned(share_bytes.saturating_mul(SAVED_SHARES));
        let refill = |left: i64| left.saturating_add_unsigned(share_bytes).min(bytes_max);
        (self.left_bytes).update(Ordering::Relaxed, Ordering::Relaxed, refill);
    }

    pub(super) fn spend(&self, bytes: usize) {
        if bytes > 0 {
            self.left_bytes.fetch_sub(bytes as i64, Ordering::Relaxed);
            self.is_used.store(true, Ordering::Relaxed);
        }
    }

    /// Returns `true` if the shard has moved messages since the last call.
    pub(crate) fn take_is_used(&self) -> bool {
        self.is_used.swap(false, Ordering::Relaxed)
    }

    /// Returns the limit for the next entry, if it needs one.
    pub(super) fn entry_bytes_max(&self) -> Option<u32> {
        let left = self.left_bytes.load(Ordering::Relaxed);
        (left < STATED_BYTES_MAX).then_some(left.max(0) as u32)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn entries_have_no_limit_while_there_is_plenty_of_space() {
        let allowance = MoveAllowance::unlimited();
        assert_eq!(allowance.entry_bytes_max(), None);
        allowance.refill(10);
        assert_eq!(allowance.entry_bytes_max(), Some(40));
        allowance.refill(u64::MAX);
        assert_eq!(allowance.entry_bytes_max(), None);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn a_busy_shard_moves_its_shares_and_less_than_one_more_message(
            shares in prop::collection::vec(0..2_000_000_u64, 1..50),
            message_bytes in 10_000..1_000_000_u64,
        ) {
            let (allowance, mut moved_bytes) = (MoveAllowance::unlimited(), 0);
            allowance.refill(0);
            for share_bytes in &shares {
                allowance.refill(*share_bytes);
                while allowance.entry_bytes_max() != Some(0) {
                    allowance.spend(message_bytes as usize);
                    moved_bytes += message_bytes;
                }
            }
            let total_bytes: u64 = shares.iter().sum();
            prop_assert!((total_bytes..total_bytes + message_bytes).contains(&moved_bytes));
        }
    }
}
