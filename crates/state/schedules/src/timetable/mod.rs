//! The times at which a schedule runs.
//!
//! An absolute time (`at_ms`) is in Unix milliseconds. A civil time (`local_s`) is the reading of a
//! clock in the schedule's zone, in seconds since that clock showed 1970-01-01T00:00:00.

mod cron;
mod expression;
mod field;
#[cfg(test)]
mod tests;
mod zone;

use serde::{Deserialize, Serialize};

use self::expression::Expression;
use self::zone::Zone;
pub use self::zone::{format_utc, parse_instant};

/// Maximum number of due runs that a recurring schedule makes up.
const MAX_MADE_UP_RUNS: u64 = 1_440;

/// The end of the year 9999, after which no recurring schedule runs.
const LATEST_MS: u64 = 253_402_300_799_999;

/// The scheduled time of one run. It is stored in both forms because the node that computes the
/// next run may have different time zone data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunTime {
    /// The absolute time, in Unix milliseconds.
    pub at_ms: u64,
    /// The civil time in the schedule's zone, in seconds since 1970-01-01T00:00:00.
    pub local_s: i64,
}

/// The reason why a timetable is invalid. Each message is the complete text of a
/// `ValidationException`, and its first sentence is the one that AWS returns.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TimetableError {
    #[error("Invalid Schedule Expression {expression}. {reason}")]
    Expression { expression: String, reason: String },
    #[error("Invalid timezone {0}. Use an IANA time zone name, such as Europe/Berlin or UTC.")]
    Zone(String),
    #[error("The StartDate you specify must come before the EndDate.")]
    StartNotBeforeEnd,
}

/// A schedule expression with its time zone, start date and end date. Both dates are inclusive.
#[derive(Debug, Clone)]
pub struct Timetable {
    expression: Expression,
    zone: Zone,
    start_ms: Option<u64>,
    end_ms: u64,
}

impl Timetable {
    /// Parses an `at()`, `rate()` or `cron()` expression. `zone` is an IANA name, which is looked up
    /// in the bundled database. As in AWS, `at()` ignores the start and end dates.
    pub fn parse(
        expression: &str,
        zone: &str,
        start_ms: Option<u64>,
        end_ms: Option<u64>,
    ) -> Result<Self, TimetableError> {
        // AWS reports the zone if both the zone and the expression are invalid.
        let zone = Zone::named(zone).ok_or_else(|| TimetableError::Zone(zone.to_owned()))?;
        let expression =
            Expression::parse(expression).map_err(|reason| TimetableError::Expression {
                expression: expression.to_owned(),
                reason,
            })?;
        let timetable = Self {
            expression,
            zone,
            start_ms,
            end_ms: end_ms.map_or(LATEST_MS, |end_ms| end_ms.min(LATEST_MS)),
        };
        if timetable.is_recurring() && start_ms.zip(end_ms).is_some_and(|(s, e)| s >= e) {
            return Err(TimetableError::StartNotBeforeEnd);
        }
        Ok(timetable)
    }

    pub fn is_recurring(&self) -> bool {
        !matches!(self.expression, Expression::At { .. })
    }

    /// Returns the first run of a schedule that is created, changed or enabled at `now_ms`, or
    /// `None` if it never runs. The run of an `at()` expression may be in the past.
    pub fn first(&self, now_ms: u64) -> Option<RunTime> {
        let run = match &self.expression {
            Expression::At { local_s } => {
                return Some(self.zone.run_at(self.zone.first_instant_ms(*local_s)));
            }
            Expression::Rate { interval_ms } => self.zone.run_at(match self.start_ms {
                Some(start_ms) => {
                    let intervals = now_ms.saturating_sub(start_ms).div_ceil(*interval_ms);
                    start_ms.checked_add(intervals.checked_mul(*interval_ms)?)?
                }
                None => now_ms - now_ms % 1_000,
            }),
            Expression::Cron(cron) => {
                let from_ms = now_ms.max(self.start_ms.unwrap_or(0));
                cron.next(&self.zone, self.zone.first_local_s(from_ms))?
            }
        };
        (run.at_ms <= self.end_ms).then_some(run)
    }

    /// Returns the run after `previous`. It does not depend on the present time, so a clock that
    /// steps back repeats no run. A `cron()` run is later in both civil and absolute time, even if
    /// `previous` was computed from different time zone data.
    pub fn after(&self, previous: RunTime) -> Option<RunTime> {
        let run = match &self.expression {
            Expression::At { .. } => return None,
            Expression::Rate { interval_ms } => {
                self.zone.run_at(previous.at_ms.checked_add(*interval_ms)?)
            }
            Expression::Cron(cron) => {
                let from_s = self.zone.first_local_s(previous.at_ms.checked_add(1)?);
                cron.next(&self.zone, from_s.max(previous.local_s.checked_add(1)?))?
            }
        };
        (run.at_ms <= self.end_ms).then_some(run)
    }

    /// Returns the run to execute when `pending` is due at `now_ms`, and the number of runs before
    /// it that are skipped. A recurring schedule makes up the runs that are younger than
    /// `max_age_ms`, at most 1,440 of them, and always the latest due run.
    pub fn catch_up(&self, pending: RunTime, now_ms: u64, max_age_ms: u64) -> (RunTime, u64) {
        let Some(next) = self.after(pending).filter(|next| next.at_ms <= now_ms) else {
            return (pending, 0);
        };
        let until_ms = now_ms.min(self.end_ms) + 1;
        let due = 1 + self.count(next, until_ms);
        let young = match now_ms.checked_sub(max_age_ms) {
            Some(expired_ms) if expired_ms >= pending.at_ms => {
                due - 1 - self.count(next, until_ms.min(expired_ms.saturating_add(1)))
            }
            _ => due,
        };
        let skipped = due - young.clamp(1, MAX_MADE_UP_RUNS);
        skipped
            .checked_sub(1)
            .and_then(|runs| self.advance(next, runs))
            .map_or((pending, 0), |run| (run, skipped))
    }

    /// Formats a time in the schedule's zone as RFC 3339, such as `2027-01-03T10:30:00+01:00`.
    pub fn format_local(&self, at_ms: u64) -> String {
        self.zone.format(at_ms)
    }

    /// Counts the runs before `until_ms`, starting with `from`.
    fn count(&self, from: RunTime, until_ms: u64) -> u64 {
        match &self.expression {
            Expression::At { .. } => u64::from(from.at_ms < until_ms),
            Expression::Rate { interval_ms } => {
                until_ms.saturating_sub(from.at_ms).div_ceil(*interval_ms)
            }
            Expression::Cron(cron) => {
                cron.count(&self.zone, from.local_s..self.zone.first_local_s(until_ms))
            }
        }
    }

    /// Returns the run that is `runs` runs after `from`.
    fn advance(&self, from: RunTime, runs: u64) -> Option<RunTime> {
        match &self.expression {
            Expression::At { .. } => None,
            Expression::Rate { interval_ms } => {
                let at_ms = from.at_ms.checked_add(runs.checked_mul(*interval_ms)?)?;
                Some(self.zone.run_at(at_ms))
            }
            Expression::Cron(cron) => cron.nth(&self.zone, from.local_s, runs),
        }
    }
}
