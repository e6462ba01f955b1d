//! Timestamps and the clock abstraction.

use std::fmt;

/// A point in time, in milliseconds since the Unix epoch as measured by the log clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Timestamp(pub u64);

impl Timestamp {
    /// Adds `milliseconds` to this timestamp, saturating on overflow.
    #[must_use]
    pub const fn plus_ms(self, milliseconds: u64) -> Timestamp {
        Timestamp(self.0.saturating_add(milliseconds))
    }

    /// Returns the number of milliseconds from `earlier` to `self`, or 0 if `earlier` is later than
    /// `self`.
    pub const fn ms_since(self, earlier: Timestamp) -> u64 {
        self.0.saturating_sub(earlier.0)
    }

    pub const fn as_seconds(self) -> u64 {
        self.0 / 1000
    }
}

impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// A source of time that tests and simulations can replace.
///
/// State machines never read the clock directly. They use the timestamp that the leader writes into
/// each entry.
pub trait Clock: Send + Sync + 'static {
    /// Returns the current wall-clock time.
    fn now(&self) -> Timestamp;

    /// Returns the number of milliseconds since an arbitrary starting point. This clock never
    /// jumps, and it keeps running while the machine is suspended.
    fn monotonic_ms(&self) -> u64;
}
