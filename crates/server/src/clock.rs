use std::time::SystemTime;

use rustix::time::{ClockId, clock_gettime};
use squorum_types::{Clock, Timestamp};

/// A [`Clock`] that reads the operating system's wall clock and boot-time clock.
#[derive(Debug)]
pub(crate) struct SystemClock;

impl SystemClock {
    pub(crate) fn new() -> SystemClock {
        SystemClock
    }
}

impl Clock for SystemClock {
    fn now(&self) -> Timestamp {
        SystemTime::now().into()
    }

    fn monotonic_ms(&self) -> u64 {
        // `Instant` is unsuitable because it does not advance while the machine is suspended.
        let since_boot = clock_gettime(ClockId::Boottime);
        since_boot.tv_sec as u64 * 1000 + since_boot.tv_nsec as u64 / 1_000_000
    }
}
