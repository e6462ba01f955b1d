//! Lists, ranges and steps in the fields of a cron expression.
//!
//! These are expanded here rather than by croner, which differs from AWS: it wraps ranges only in
//! the day-of-week field, rejects a step of zero and counts steps of years from the year 0.

use std::str::FromStr;

#[derive(Debug)]
pub(super) struct Field {
    name: &'static str,
    min: u16,
    pub(super) max: u16,
    /// The names of the values, starting with that of `min`.
    names: &'static [&'static str],
    /// Whether a range may continue from `max` to `min`, as in `FRI-MON`.
    wraps: bool,
}

pub(super) const MINUTE: Field = Field::cyclic("minutes", 0, 59, &[]);
pub(super) const HOUR: Field = Field::cyclic("hours", 0, 23, &[]);
pub(super) const DAY: Field = Field::cyclic("day-of-month", 1, 31, &[]);
pub(super) const MONTH: Field = Field::cyclic("month", 1, 12, &MONTH_NAMES);
pub(super) const WEEKDAY: Field = Field::cyclic("day-of-week", 1, 7, &WEEKDAY_NAMES);
pub(super) const YEAR: Field = Field {
    wraps: false,
    ..Field::cyclic("year", 1970, 2199, &[])
};

const MONTH_NAMES: [&str; 12] = [
    "JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC",
];
const WEEKDAY_NAMES: [&str; 7] = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];

impl Field {
    const fn cyclic(name: &'static str, min: u16, max: u16, names: &'static [&str]) -> Self {
        Self {
            name,
            min,
            max,
            names,
            wraps: true,
        }
    }

    /// Returns the values that `text` selects, in ascending order.
    pub(super) fn values(&self, text: &str) -> Result<Vec<u16>, String> {
        let mut values = Vec::new();
        for item in text.split(',') {
            values.extend(self.expand(item)?);
        }
        values.sort_unstable();
        values.dedup();
        Ok(values)
    }

    /// Parses a single number or upper-case name.
    pub(super) fn value(&self, text: &str) -> Result<u16, String> {
        let Self { name, min, max, .. } = *self;
        let named = (min..).zip(self.names).find(|(_, name)| **name == text);
        named
            .map(|(value, _)| value)
            .or_else(|| number(text).filter(|value| (min..=max).contains(value)))
            .ok_or_else(|| {
                let names = match self.names {
                    [first, .., last] => format!(" or {first} to {last}"),
                    _ => String::new(),
                };
                format!("The {name} field takes values from {min} to {max}{names}, not \"{text}\".")
            })
    }

    fn expand(&self, item: &str) -> Result<impl Iterator<Item = u16>, String> {
        let Self { name, min, max, .. } = *self;
        let (range, step) = match item.split_once('/') {
            Some((range, step)) => {
                let invalid = || format!("The step \"{step}\" in the {name} field is not valid.");
                (range, Some(number::<u16>(step).ok_or_else(invalid)?))
            }
            None => (item, None),
        };
        // AWS accepts a step of zero. It is ignored, so `5/0` means `5`.
        let step = step.filter(|step| *step > 0);
        let (first, last) = match range.split_once('-') {
            Some((first, last)) => (self.value(first)?, self.value(last)?),
            None if range == "*" || (range.is_empty() && step.is_some()) => (min, max),
            None if step.is_some() => (self.value(range)?, max),
            None => self.value(range).map(|value| (value, value))?,
        };
        if first > last && !self.wraps {
            return Err(format!("The {name} range {range} ends before it starts."));
        }
        let period = max - min + 1;
        let last = if first > last { last + period } else { last };
        let values = (first..=last).step_by(step.map_or(1, usize::from));
        Ok(values.map(move |value| min + (value - min) % period))
    }
}

/// Parses a decimal number without a sign.
pub(super) fn number<T: FromStr>(text: &str) -> Option<T> {
    let digits = text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|_| digits)
}
