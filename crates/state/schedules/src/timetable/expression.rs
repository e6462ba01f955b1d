//! The three forms of a schedule expression.

use jiff::civil::DateTime;

use super::cron::Cron;
use super::field::number;
use super::zone::to_local_s;

#[derive(Debug, Clone)]
pub(super) enum Expression {
    At { local_s: i64 },
    Rate { interval_ms: u64 },
    Cron(Box<Cron>),
}

impl Expression {
    /// Parses an expression. The error is a sentence that tells the user what is wrong.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        match text.strip_suffix(')').and_then(|text| text.split_once('(')) {
            Some(("at", time)) => parse_time(time)
                .map(|local_s| Self::At { local_s })
                .ok_or_else(|| {
                    "Use a valid date and time in the form at(yyyy-mm-ddThh:mm:ss), and set the \
                     time zone in ScheduleExpressionTimezone."
                        .to_owned()
                }),
            Some(("rate", rate)) => parse_rate(rate).map(|interval_ms| Self::Rate { interval_ms }),
            Some(("cron", fields)) => Cron::parse(fields).map(|cron| Self::Cron(Box::new(cron))),
            _ => Err("Use at(...), rate(...) or cron(...), without surrounding spaces.".to_owned()),
        }
    }
}

fn parse_time(text: &str) -> Option<i64> {
    let shape: String = text.replace(|c: char| c.is_ascii_digit(), "0");
    // AWS also accepts a time without seconds, although it does not document that form.
    let has_shape = matches!(shape.as_str(), "0000-00-00T00:00:00" | "0000-00-00T00:00");
    let time = text.parse::<DateTime>().ok();
    time.filter(|_| has_shape && !text.ends_with(":60"))
        .map(to_local_s)
}

fn parse_rate(text: &str) -> Result<u64, String> {
    let (value, unit) = text.split_once(' ').unwrap_or((text, ""));
    let value = number::<u64>(value)
        .filter(|value| *value > 0)
        .ok_or("A rate is a positive whole number, one space and a unit, as in rate(5 minutes).")?;
    // Unlike EventBridge rules, schedules accept `1 minutes`, `5 minute` and upper case.
    let unit_ms = match unit.to_ascii_lowercase().as_str() {
        "minute" | "minutes" => 60_000,
        "hour" | "hours" => 3_600_000,
        "day" | "days" => 86_400_000,
        _ => return Err("The unit must be minutes, hours or days.".to_owned()),
    };
    value
        .checked_mul(unit_ms)
        .ok_or_else(|| "The interval is too long.".to_owned())
}
