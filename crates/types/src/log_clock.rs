//! The log clock, which is the time as seen by the state machines. It advances only when an entry
//! is applied, so all replicas agree on it.

use crate::Timestamp;

/// Maximum amount by which an ordinary entry can advance the log clock. The limit prevents one bad
/// timestamp from expiring every message.
pub const LOG_CLOCK_STEP_MS_MAX: u64 = 60_000;

/// Returns the value of the log clock after applying an entry with the timestamp `stamp`.
///
/// The clock never goes backwards, and normally advances by at most [`LOG_CLOCK_STEP_MS_MAX`]. It
/// can jump further for the first entry in the log and for the first entry that a new leader
/// timestamps.
pub fn log_clock_after(clock: Timestamp, stamp: Timestamp, is_first_stamp: bool) -> Timestamp {
    let jumps = is_first_stamp || clock == Timestamp(0);
    let bounded = if jumps {
        stamp
    } else {
        stamp.min(clock.plus_ms(LOG_CLOCK_STEP_MS_MAX))
    };
    clock.max(bounded)
}
