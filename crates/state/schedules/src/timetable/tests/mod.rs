mod model;
mod runs;
mod syntax;

use std::iter::successors;

use jiff::Timestamp;

use super::{RunTime, Timetable};

const MINUTE_MS: u64 = 60_000;
const DAY_MS: u64 = 86_400_000;

/// Converts an RFC 3339 time, in which the seconds are optional, to Unix milliseconds.
fn ms(time: &str) -> u64 {
    let time: Timestamp = time.parse().expect("a valid time");
    time.as_millisecond().cast_unsigned()
}

fn timetable(expression: &str, zone: &str) -> Timetable {
    Timetable::parse(expression, zone, None, None).expect("a valid timetable")
}

fn runs(timetable: &Timetable, now_ms: u64) -> impl Iterator<Item = RunTime> {
    successors(timetable.first(now_ms), |run| timetable.after(*run))
}
