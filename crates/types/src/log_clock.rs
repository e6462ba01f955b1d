//! The log clock, which is the time as seen by the state machines. It advances only when an entry
//! is applied, so all replicas agree on it.

use crate::Timestamp;

/// Maximum amount by which a single entry can normally advance the log clock. Without this limit,
/// one timestamp far in the future could cause every message to expire.
pub const LOG_CLOCK_STEP_MS_MAX: u64 = 60_000;

/// Returns the value of the log clock after applying an entry with the timestamp `stamp`.
///
/// The clock never goes backwards, and normally advances by at most [`LOG_CLOCK_STEP_MS_MAX`]. This
/// limit does not apply to the first entry in the log, or if `is_first_stamp` is set. That flag
/// marks the first timestamp from a new leader, and the first timestamp after a shard has been
/// idle.
pub fn log_clock_after(clock: Timestamp, stamp: Timestamp, is_first_stamp: bool) -> Timestamp {
    let jumps = is_first_stamp || clock == Timestamp(0);
    let bounded = if jumps {
        stamp
    } else {
        stamp.min(clock.plus_ms(LOG_CLOCK_STEP_MS_MAX))
    };
    clock.max(bounded)
}
