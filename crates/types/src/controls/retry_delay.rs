use std::fmt;

use super::ControlError;
use crate::duration::parse_duration;

const DELAY_MS_MAX: u64 = 12 * 3_600_000;
const DEFAULT_MAX_MS: u64 = 15 * 60_000;
const DEFAULT_FACTOR: u32 = 2;
const FACTOR_MAX: u32 = 100;

const EXPECTED: ControlError =
    ControlError("must be like \"min=1s max=10m factor=2\", where only min is required, or off");

/// The time for which a message waits after a failed delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RetryDelay {
    min_ms: u64,
    max_ms: u64,
    factor: u32,
}

impl RetryDelay {
    pub fn new(min_ms: u64, max_ms: u64, factor: u32) -> Result<RetryDelay, ControlError> {
        if min_ms == 0 || min_ms.max(max_ms) > DELAY_MS_MAX {
            return Err(ControlError("must have a min and a max from 1ms to 12h"));
        }
        if min_ms > max_ms {
            return Err(ControlError("must not have a min that exceeds its max"));
        }
        if !(1..=FACTOR_MAX).contains(&factor) {
            return Err(ControlError("must have an integer factor from 1 to 100"));
        }
        Ok(RetryDelay {
            min_ms,
            max_ms,
            factor,
        })
    }

    pub(super) fn parse(text: &str) -> Result<RetryDelay, ControlError> {
        let mut values = [("min", None), ("max", None), ("factor", None)];
        for word in text.split_whitespace() {
            let (name, value) = word.split_once('=').ok_or(EXPECTED)?;
            let unset = values.iter_mut().find(|it| **it == (name, None));
            unset.ok_or(EXPECTED)?.1 = Some(value);
        }
        let [min, max, factor] = values.map(|(_, value)| value);
        let milliseconds = |text| {
            let duration = parse_duration(text).map_err(|_| EXPECTED)?;
            Ok(u64::try_from(duration.as_millis()).unwrap_or(u64::MAX))
        };
        let min_ms = milliseconds(min.ok_or(EXPECTED)?)?;
        let max_ms = max.map_or(Ok(min_ms.max(DEFAULT_MAX_MS)), milliseconds)?;
        let factor = factor.map_or(DEFAULT_FACTOR, |text| text.parse().unwrap_or(0));
        RetryDelay::new(min_ms, max_ms, factor)
    }

    pub fn min_ms(self) -> u64 {
        self.min_ms
    }

    pub fn max_ms(self) -> u64 {
        self.max_ms
    }

    pub fn factor(self) -> u32 {
        self.factor
    }

    /// Returns the delay after the given number of failed deliveries, without jitter.
    pub fn after_ms(self, deliveries: u64) -> u64 {
        let exponent = u32::try_from(deliveries.saturating_sub(1)).unwrap_or(u32::MAX);
        let multiple = u64::from(self.factor).saturating_pow(exponent);
        self.min_ms.saturating_mul(multiple).min(self.max_ms)
    }
}

impl fmt::Display for RetryDelay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let duration = |ms: u64| {
            let mut units = [(3_600_000, "h"), (60_000, "m"), (1_000, "s")].into_iter();
            let unit = units.find(|(length, _)| ms.is_multiple_of(*length));
            let (length, name) = unit.unwrap_or((1, "ms"));
            format!("{}{name}", ms / length)
        };
        let (min, max) = (duration(self.min_ms), duration(self.max_ms));
        write!(f, "min={min} max={max}")?;
        if self.factor != DEFAULT_FACTOR {
            write!(f, " factor={}", self.factor)?;
        }
        Ok(())
    }
}
