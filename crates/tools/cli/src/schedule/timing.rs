//! Converts the flags that say when a schedule runs into a schedule expression.

use clap::{ArgGroup, Args};
use squorum_client::RequestError;
use squorum_client::output::count;
use squorum_schedules::{Timetable, TimetableError, format_utc, parse_instant};
use squorum_types::duration::parse_seconds;

use crate::queue::{duration, now};

/// The days of the week, indexed by their numbers in Unix cron.
const UNIX_WEEKDAYS: [&str; 8] = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT", "SUN"];

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("when").required(true).args(["at", "delay", "rate", "cron"])))]
pub(super) struct TimingArguments {
    /// Run once at this time, such as 2027-01-31T18:00:00. A time in the past runs immediately
    #[arg(long, value_name = "TIME")]
    at: Option<String>,

    /// Run once after this time has passed, such as 90m or 30d
    #[arg(long = "in", value_name = "DURATION", value_parser = parse_seconds, conflicts_with = "time_zone")]
    delay: Option<u32>,

    /// Run immediately or at --start, and then at this interval, such as 5m, 12h or 7d
    #[arg(long, value_name = "DURATION", value_parser = rate_expression)]
    rate: Option<String>,

    /// Run at the times that match six fields: minute, hour, day of month, month, day of week and year
    #[arg(long, value_name = "FIELDS", value_parser = cron_expression)]
    cron: Option<String>,

    /// IANA time zone of --at and --cron, such as Europe/Berlin [default: UTC]
    #[arg(long, value_name = "ZONE")]
    time_zone: Option<String>,

    /// Do not run before this time, such as 2027-01-01T00:00:00Z
    #[arg(long = "start", value_name = "TIME", value_parser = parse_time, conflicts_with_all = ["at", "delay"])]
    pub(super) start_ms: Option<u64>,

    /// Do not run after this time, such as 2027-12-31T23:59:59Z
    #[arg(long = "end", value_name = "TIME", value_parser = parse_time, conflicts_with_all = ["at", "delay"])]
    pub(super) end_ms: Option<u64>,
}

impl TimingArguments {
    pub(super) fn zone(&self) -> &str {
        self.time_zone.as_deref().unwrap_or("UTC")
    }

    /// Returns the schedule expression and the times that it selects.
    pub(super) fn resolve(&self) -> Result<(String, Timetable), RequestError> {
        let at = self.at.as_deref().unwrap_or_default().replacen(' ', "T", 1);
        let at_utc = |at_ms| format!("at({})", format_utc(at_ms).trim_end_matches('Z'));
        let recurring = self.rate.as_ref().or(self.cron.as_ref());
        let expression = match (recurring, self.delay, parse_time(&at)) {
            (Some(expression), ..) => expression.clone(),
            // The time is rounded up, so that the run is never early.
            (_, Some(seconds), _) => {
                at_utc(now().0.next_multiple_of(1_000) + u64::from(seconds) * 1_000)
            }
            (.., Ok(at_ms)) if self.time_zone.is_none() => at_utc(at_ms),
            (.., Ok(_)) => {
                return Err(RequestError::other(
                    "--at has an offset; remove the offset or --time-zone",
                ));
            }
            (.., Err(_)) => format!("at({at})"),
        };
        match Timetable::parse(&expression, self.zone(), self.start_ms, self.end_ms) {
            Ok(timetable) => Ok((expression, timetable)),
            Err(TimetableError::Expression { .. }) if self.at.is_some() => {
                Err(RequestError::Other(format!(
                    "--at must be a valid time such as 2027-01-31T18:00:00, but it is {at:?}"
                )))
            }
            Err(TimetableError::StartNotBeforeEnd) => {
                Err(RequestError::other("--start must be before --end"))
            }
            Err(error) => Err(RequestError::other(error)),
        }
    }
}

/// Adds the distance from the present to the formatted time of a run that has yet to happen.
pub(super) fn upcoming(local: &str, at_ms: u64) -> String {
    match at_ms.saturating_sub(now().0) {
        0 => format!("{local} (due)"),
        ms => format!("{local} (in {})", duration(ms)),
    }
}

fn parse_time(text: &str) -> Result<u64, &'static str> {
    parse_instant(text).ok_or("must be a time with an offset, such as 2027-01-31T18:00:00Z")
}

fn rate_expression(text: &str) -> Result<String, &'static str> {
    let seconds = parse_seconds(text).unwrap_or(0);
    let mut units = [(86_400, "day"), (3_600, "hour"), (60, "minute")].into_iter();
    let unit = units.find(|(length, _)| seconds > 0 && seconds.is_multiple_of(*length));
    let (length, unit) = unit.ok_or("must be a whole number of minutes, such as 5m, 12h or 7d")?;
    Ok(format!(
        "rate({})",
        count((seconds / length) as usize, unit)
    ))
}

fn cron_expression(text: &str) -> Result<String, String> {
    let inner = text
        .strip_prefix("cron(")
        .and_then(|it| it.strip_suffix(')'));
    let fields = Vec::from_iter(inner.unwrap_or(text).split_whitespace());
    let Ok(unix) = <[&str; 5]>::try_from(fields.as_slice()) else {
        return Ok(format!("cron({})", fields.join(" ")));
    };
    let advice = match from_unix(unix) {
        Some(fields) => format!("use --cron '{fields}'"),
        None => "for example, use --cron '0 3 ? * MON-FRI *'".to_owned(),
    };
    Err(format!(
        "a schedule needs six fields, not the five of Unix cron: the year is added, one of the two \
         day fields must be ?, and Sunday is day 1; {advice}"
    ))
}

/// Translates a Unix cron expression, if it has an equivalent. Weekdays are given by name, because
/// their numbers differ.
fn from_unix([minute, hour, day, month, weekday]: [&str; 5]) -> Option<String> {
    let named = |part: &str| {
        let (days, step) = part.split_at(part.find(['/', '#']).unwrap_or(part.len()));
        let days = days.replace("0-7", "0-6");
        let name = |day: &str| UNIX_WEEKDAYS.get(day.parse::<usize>().ok()?).copied();
        Vec::from_iter(days.split('-').map(|day| name(day).unwrap_or(day))).join("-") + step
    };
    let (day, weekday) = match (day, weekday) {
        (_, "*" | "?") if day != "?" => (day, "?".to_owned()),
        ("*" | "?", _) => ("?", Vec::from_iter(weekday.split(',').map(named)).join(",")),
        _ => return None,
    };
    let fields = format!("{minute} {hour} {day} {month} {weekday} *");
    let timetable = Timetable::parse(&format!("cron({fields})"), "UTC", None, None);
    timetable.is_ok().then_some(fields)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unix_expression_is_shown_in_the_form_with_six_fields() {
        for (unix, expected) in [
            ("0 3 * * *", "use --cron '0 3 * * ? *'"),
            ("*/5 * 1 * *", "use --cron '*/5 * 1 * ? *'"),
            ("0 9 * * 1-5", "use --cron '0 9 ? * MON-FRI *'"),
            ("0 9 * * 0,6", "use --cron '0 9 ? * SUN,SAT *'"),
            ("0 9 * * 0-7", "use --cron '0 9 ? * SUN-SAT *'"),
            ("0 9 1 * 1", "for example"),
        ] {
            let result = cron_expression(unix);
            assert!(result.is_err_and(|it| it.contains(expected)), "{unix}");
        }
    }

    #[test]
    fn a_rate_uses_the_largest_unit() {
        assert_eq!(rate_expression("90m").as_deref(), Ok("rate(90 minutes)"));
        assert_eq!(rate_expression("24 hours").as_deref(), Ok("rate(1 day)"));
        assert!(rate_expression("90s").is_err() && rate_expression("0").is_err());
    }
}
