//! Cron expressions. They are evaluated in civil time, and the zone is applied to the result.

use std::iter::successors;
use std::ops::Range;

use croner::parser::CronParser;
use jiff::civil::Date;

use super::RunTime;
use super::field::{DAY, Field, HOUR, MINUTE, MONTH, WEEKDAY, YEAR, number};
use super::zone::{Zone, to_datetime, to_local_s};

const MINUTE_S: i64 = 60;
const HOUR_S: i64 = 3_600;
const DAY_S: i64 = 86_400;

/// The civil time 2200-01-01T00:00:00, which follows the last year that an expression can select.
const END_S: i64 = 7_258_118_400;

#[derive(Debug, Clone)]
pub(super) struct Cron {
    /// The selected minutes as a bit set. `hours` and `months` have the same form.
    minutes: u64,
    hours: u64,
    months: u64,
    /// The selected years, in ascending order.
    years: Vec<u16>,
    /// Matches midnight on the days that the two day fields select.
    days: croner::Cron,
    /// The `3` of `L-3`. Croner lacks this form, so `days` is `L` and is given a later date.
    days_before_last: i8,
}

impl Cron {
    /// Parses the six fields. The error is a sentence that tells the user what is wrong.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let text = text.to_ascii_uppercase();
        let fields: Vec<&str> = text.split_ascii_whitespace().collect();
        let [minutes, hours, day, months, weekday, years] = fields[..] else {
            let fields = "minutes, hours, day-of-month, month, day-of-week and year";
            return Err(format!("A cron expression has six fields: {fields}."));
        };
        let ((day, days_before_last), weekday) = match (day == "?", weekday == "?") {
            (false, true) => (day_of_month(day)?, "*".to_owned()),
            (true, false) => (("*".to_owned(), 0), day_of_week(weekday)?),
            _ => {
                let rule = "Exactly one of the day-of-month and day-of-week fields must be \"?\".";
                return Err(rule.to_owned());
            }
        };
        let parser = CronParser::builder().alternative_weekdays(true).build();
        Ok(Self {
            minutes: bit_set(&MINUTE, minutes)?,
            hours: bit_set(&HOUR, hours)?,
            months: bit_set(&MONTH, months)?,
            years: YEAR.values(years)?,
            days: parser
                .parse(&format!("0 0 {day} * {weekday}"))
                .map_err(|error| format!("The day fields are not valid: {error}"))?,
            days_before_last,
        })
    }

    /// Returns the first run at or after the civil time `from_s`.
    pub(super) fn next(&self, zone: &Zone, mut from_s: i64) -> Option<RunTime> {
        // Each iteration passes one of the zone's gaps, and there is no match after `END_S`.
        loop {
            let local_s = self.midnights(from_s..END_S).find_map(|midnight_s| {
                Some(midnight_s + self.first_in_day((from_s - midnight_s).max(0))?)
            })?;
            let run = zone.run_at(zone.first_instant_ms(local_s));
            if run.local_s == local_s {
                return Some(run);
            }
            from_s = run.local_s.max(local_s + 1);
        }
    }

    /// Counts the runs in a range of civil times, at a cost that is linear in the number of days.
    pub(super) fn count(&self, zone: &Zone, range: Range<i64>) -> u64 {
        let range = range.start..range.end.min(END_S);
        let missing: u64 = zone.gaps(range.clone()).map(|gap| self.matches(gap)).sum();
        self.matches(range).saturating_sub(missing)
    }

    /// Returns the run that follows the first `skip` runs at or after the civil time `from_s`.
    pub(super) fn nth(&self, zone: &Zone, mut from_s: i64, mut skip: u64) -> Option<RunTime> {
        for stride_s in [360 * DAY_S, 20 * DAY_S, DAY_S, HOUR_S, MINUTE_S] {
            while skip > 0 && from_s < END_S {
                let runs = self.count(zone, from_s..from_s + stride_s);
                if runs > skip {
                    break;
                }
                skip -= runs;
                from_s += stride_s;
            }
        }
        self.next(zone, from_s)
    }

    /// Counts the matching civil times in `range`, whether or not they exist in the zone.
    fn matches(&self, range: Range<i64>) -> u64 {
        let in_day = |midnight_s: i64| {
            let before = |local_s: i64| self.count_in_day((local_s - midnight_s).clamp(0, DAY_S));
            before(range.end).saturating_sub(before(range.start))
        };
        self.midnights(range.clone()).map(in_day).sum()
    }

    /// Returns the start of each selected day that overlaps `range`.
    fn midnights(&self, range: Range<i64>) -> impl Iterator<Item = i64> {
        let first = self.in_selected_month(to_datetime(range.start).date());
        successors(first, |date| self.in_selected_month(date.tomorrow().ok()?))
            .map(|date| (date, to_local_s(date.into())))
            .take_while(move |(_, midnight_s)| *midnight_s < range.end)
            .filter(|(date, _)| self.selects_day(*date))
            .map(|(_, midnight_s)| midnight_s)
    }

    /// Returns the first date at or after `date` whose year and month are selected.
    fn in_selected_month(&self, date: Date) -> Option<Date> {
        let year = u16::try_from(date.year()).unwrap_or(0);
        let earlier_years = self.years.partition_point(|selected| *selected < year);
        self.years.iter().skip(earlier_years).find_map(|&selected| {
            let from = if selected == year { date.month() } else { 1 };
            let month = i8::try_from(first_bit(self.months, from.into())?).ok()?;
            if (selected, month) == (year, date.month()) {
                return Some(date);
            }
            Date::new(i16::try_from(selected).ok()?, month, 1).ok()
        })
    }

    fn selects_day(&self, date: Date) -> bool {
        let day = date.day() + self.days_before_last;
        day <= date.days_in_month()
            && Date::new(date.year(), date.month(), day)
                .is_ok_and(|date| self.days.is_time_matching(&date.at(0, 0, 0, 0)) == Ok(true))
    }

    /// Returns the first selected time of day at or after `from_s`, in seconds since midnight.
    fn first_in_day(&self, from_s: i64) -> Option<i64> {
        let (hour, minute) = next_whole_minute(from_s);
        let (hour, minute) = match first_bit(self.minutes, minute) {
            Some(minute) if self.hours >> hour & 1 == 1 => (hour, minute),
            _ => (
                first_bit(self.hours, hour + 1)?,
                first_bit(self.minutes, 0)?,
            ),
        };
        Some(hour * HOUR_S + minute * MINUTE_S)
    }

    /// Counts the selected times of day before `until_s`, which is in seconds since midnight.
    fn count_in_day(&self, until_s: i64) -> u64 {
        let (hour, minute) = next_whole_minute(until_s);
        let below = |bits: u64, end: i64| u64::from((bits & ((1 << end) - 1)).count_ones());
        below(self.hours, hour) * below(self.minutes, 60)
            + (self.hours >> hour & 1) * below(self.minutes, minute)
    }
}

/// Converts the day-of-month field into croner's syntax and a number of days before the last.
fn day_of_month(text: &str) -> Result<(String, i8), String> {
    if text == "L" || text == "LW" {
        Ok((text.to_owned(), 0))
    } else if let Some(days) = text.strip_prefix("L-") {
        let days = number(days).filter(|days| *days <= 30);
        let days = days.ok_or("\"L-\" must be followed by a number of days from 0 to 30.")?;
        Ok(("L".to_owned(), days))
    } else if text.contains(',') && text.contains(['L', 'W']) {
        Err("A day of the month with \"L\" or \"W\" cannot be part of a list.".to_owned())
    } else if let Some(day) = text.strip_suffix('W') {
        Ok((format!("{}W", DAY.value(day)?), 0))
    } else {
        Ok((list(&DAY, text)?, 0))
    }
}

/// Converts the day-of-week field into croner's syntax.
fn day_of_week(text: &str) -> Result<String, String> {
    if text == "L" {
        // Without a weekday, `L` is the last day of the week.
        Ok(WEEKDAY.max.to_string())
    } else if text.contains(',') && text.contains(['L', '#']) {
        Err("A day of the week with \"L\" or \"#\" cannot be part of a list.".to_owned())
    } else if let Some((weekday, week)) = text.split_once('#') {
        let week = number::<u8>(week).filter(|week| (1..=5).contains(week));
        let week = week.ok_or("\"#\" must be followed by a number from 1 to 5.")?;
        Ok(format!("{}#{week}", WEEKDAY.value(weekday)?))
    } else if let Some(weekday) = text.strip_suffix('L') {
        Ok(format!("{}L", WEEKDAY.value(weekday)?))
    } else {
        list(&WEEKDAY, text)
    }
}

fn list(field: &Field, text: &str) -> Result<String, String> {
    if text == "*" {
        return Ok(text.to_owned());
    }
    let values: Vec<String> = field.values(text)?.iter().map(u16::to_string).collect();
    Ok(values.join(","))
}

fn bit_set(field: &Field, text: &str) -> Result<u64, String> {
    Ok(field.values(text)?.iter().map(|value| 1 << value).sum())
}

/// Returns the lowest member of a bit set that is at least `from`.
fn first_bit(bits: u64, from: i64) -> Option<i64> {
    let rest = bits >> from;
    (rest != 0).then(|| from + i64::from(rest.trailing_zeros()))
}

/// Rounds seconds since midnight up to an hour and a minute. The result is at most 24:00.
fn next_whole_minute(seconds: i64) -> (i64, i64) {
    let minutes = (seconds + MINUTE_S - 1) / MINUTE_S;
    (minutes / 60, minutes % 60)
}
