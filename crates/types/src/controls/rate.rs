use std::fmt;

use super::{ControlError, parse_count};

const COUNT_MAX: u32 = 1_000_000;
const UNITS: [(&str, u32); 3] = [("s", 1), ("m", 60), ("h", 3_600)];
/// The default burst is the number of messages in a second, divided by this.
const BURST_DIVISOR: u32 = 5;

const EXPECTED: ControlError = ControlError(
    "must be a rate such as 14/s, 100/m or 5000/h, optionally followed by burst=N, or off; each \
     number must be from 1 to 1000000",
);

/// A limit on deliveries. No period has more than `burst` plus the rate times its length.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rate {
    count: u32,
    period_seconds: u32,
    burst: u32,
}

impl Rate {
    /// Returns `None` unless the period is a second, a minute or an hour, and the numbers are in range.
    pub fn new(count: u32, period_seconds: u32, burst: u32) -> Option<Rate> {
        let is_valid = UNITS.iter().any(|(_, seconds)| *seconds == period_seconds)
            && [count, burst].iter().all(|it| (1..=COUNT_MAX).contains(it));
        is_valid.then_some(Rate {
            count,
            period_seconds,
            burst,
        })
    }

    pub(super) fn parse(text: &str) -> Result<Rate, ControlError> {
        let parse = || {
            let mut words = text.split_whitespace();
            let (count, unit) = words.next()?.split_once('/')?;
            let count = parse_count(count, COUNT_MAX.into())?;
            let (_, seconds) = UNITS.into_iter().find(|(name, _)| *name == unit)?;
            let burst = match words.next() {
                Some(word) => word.strip_prefix("burst=")?.parse().ok()?,
                None => default_burst(count, seconds),
            };
            Rate::new(count, seconds, burst).filter(|_| words.next().is_none())
        };
        parse().ok_or(EXPECTED)
    }

    pub fn count(self) -> u32 {
        self.count
    }

    pub fn period_seconds(self) -> u32 {
        self.period_seconds
    }

    pub fn burst(self) -> u32 {
        self.burst
    }

    pub fn per_hour(self) -> u64 {
        u64::from(self.count) * u64::from(3_600 / self.period_seconds)
    }
}

fn default_burst(count: u32, period_seconds: u32) -> u32 {
    count.div_ceil(period_seconds * BURST_DIVISOR)
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let unit = UNITS.iter().find(|it| it.1 == self.period_seconds);
        write!(f, "{}/{}", self.count, unit.map_or("", |(name, _)| name))?;
        if self.burst != default_burst(self.count, self.period_seconds) {
            write!(f, " burst={}", self.burst)?;
        }
        Ok(())
    }
}
