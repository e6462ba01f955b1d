//! The times of runs, around clock changes and after outages.

use super::{DAY_MS, MINUTE_MS, RunTime, Timetable, ms, runs, timetable};
use crate::format_utc;

const BERLIN: &str = "Europe/Berlin";
const LORD_HOWE: &str = "Australia/Lord_Howe";
const NEW_YORK: &str = "America/New_York";
const EVERY_MINUTE: &str = "cron(* * * * ? *)";

/// Checks the runs that follow the first of `expected`, which are local times without seconds.
#[track_caller]
fn assert_runs(expression: &str, zone: &str, expected: &[&str]) {
    let timetable = timetable(expression, zone);
    let times: Vec<String> = runs(&timetable, ms(expected[0]))
        .take(expected.len())
        .map(|run| timetable.format_local(run.at_ms))
        .map(|time| format!("{}{}", &time[..16], &time[19..]))
        .collect();
    assert_eq!(times, expected);
}

fn first_ms(timetable: &Timetable, now_ms: u64) -> Option<u64> {
    timetable.first(now_ms).map(|run| run.at_ms)
}

#[test]
fn a_missing_local_time_is_skipped() {
    for (zone, expected) in [
        (
            NEW_YORK,
            ["2027-03-13T02:15-05:00", "2027-03-15T02:15-04:00"],
        ),
        (BERLIN, ["2027-03-27T02:15+01:00", "2027-03-29T02:15+02:00"]),
        (
            LORD_HOWE,
            ["2027-10-02T02:15+10:30", "2027-10-04T02:15+11:00"],
        ),
    ] {
        assert_runs("cron(15 2 * * ? *)", zone, &expected);
    }
}

#[test]
fn a_repeated_local_time_runs_only_the_first_time() {
    for (zone, last, next) in [
        (NEW_YORK, "2027-11-07T01:59-04:00", "2027-11-07T02:00-05:00"),
        (BERLIN, "2027-10-31T02:59+02:00", "2027-10-31T03:00+01:00"),
        (
            LORD_HOWE,
            "2027-04-04T01:59+11:00",
            "2027-04-04T02:00+10:30",
        ),
    ] {
        assert_runs(EVERY_MINUTE, zone, &[last, next]);
        let during_repetition_ms = ms(next) - 10 * MINUTE_MS;
        let first = first_ms(&timetable(EVERY_MINUTE, zone), during_repetition_ms);
        assert_eq!(first, Some(ms(next)));
    }
}

#[test]
fn a_rate_of_one_day_is_24_hours() {
    let expected = ["2027-03-27T12:00+01:00", "2027-03-28T13:00+02:00"];
    assert_runs("rate(1 day)", BERLIN, &expected);
}

#[test]
fn at_runs_once_whatever_the_dates_and_the_present_time() {
    let now_ms = ms("2030-01-01T00:00Z");
    for (time, zone, expected) in [
        ("2027-01-03T10:30:15", BERLIN, "2027-01-03T09:30:15Z"),
        ("2027-03-28T02:30:00", BERLIN, "2027-03-28T01:00:00Z"),
        ("2027-10-31T02:30:00", BERLIN, "2027-10-31T00:30:00Z"),
        ("2027-10-03T02:10:00", LORD_HOWE, "2027-10-02T15:30:00Z"),
        ("0000-01-01T00:00:00", BERLIN, "1970-01-01T00:00:00Z"),
        ("9999-12-31T23:59:59", "UTC", "9999-12-31T23:59:59Z"),
    ] {
        let at = Timetable::parse(&format!("at({time})"), zone, Some(2), Some(1)).expect("valid");
        let run = at.first(now_ms).expect("a run");
        assert_eq!(format_utc(run.at_ms), expected);
        assert!(!at.is_recurring());
        assert_eq!(at.after(run), None);
        assert_eq!(at.catch_up(run, u64::MAX, 0), (run, 0));
    }
}

#[test]
fn a_rate_starts_immediately_or_in_step_with_its_start_date() {
    let immediate = timetable("rate(1 minute)", "UTC");
    assert_eq!(first_ms(&immediate, 12_345), Some(12_000));
    let rate = Timetable::parse("rate(1 minute)", "UTC", Some(500), Some(120_500)).expect("valid");
    assert_eq!(first_ms(&rate, 0), Some(500));
    assert_eq!(first_ms(&rate, 60_500), Some(60_500));
    assert_eq!(first_ms(&rate, 60_501), Some(120_500));
    assert_eq!(first_ms(&rate, 120_501), None);
    assert_eq!(runs(&rate, 0).count(), 3);
}

#[test]
fn an_expression_without_a_future_time_has_no_run() {
    for expression in [
        "cron(0 0 30 2 ? *)",
        "cron(0 0 1 1 ? 2020)",
        "cron(* 2 ? MAR 1L *)",
    ] {
        let first = timetable(expression, BERLIN).first(ms("2027-01-01T00:00Z"));
        assert_eq!(first, None, "{expression}");
    }
}

#[test]
fn a_clock_that_steps_back_repeats_no_run() {
    for expression in [EVERY_MINUTE, "rate(1 minute)"] {
        let timetable = timetable(expression, BERLIN);
        let done = timetable.first(ms("2027-01-03T09:30Z")).expect("a run");
        let next = timetable.after(done).expect("a run");
        assert_eq!(next.at_ms, done.at_ms + MINUTE_MS);
        let earlier_ms = done.at_ms - DAY_MS;
        assert_eq!(timetable.catch_up(next, earlier_ms, DAY_MS), (next, 0));
    }
}

#[test]
fn a_run_from_different_zone_data_is_not_repeated() {
    // London and Helsinki stand in for data in which Berlin's offset differs by an hour.
    let stored = |zone| {
        let first = timetable("cron(0 9 * * ? *)", zone).first(ms("2027-01-03T00:00Z"));
        first.expect("a run")
    };
    let next_ms = |expression, previous: RunTime| {
        let next = timetable(expression, BERLIN).after(previous);
        next.expect("a run").at_ms
    };
    // Here, 09:00 is still ahead in absolute time, but that civil time has already run.
    let next = next_ms("cron(0 9 * * ? *)", stored("Europe/Helsinki"));
    assert_eq!(next, ms("2027-01-04T09:00+01:00"));
    // Here, 09:30 and 10:00 are ahead in civil time, but not in absolute time.
    let next = next_ms("cron(0/30 * * * ? *)", stored("Europe/London"));
    assert_eq!(next, ms("2027-01-03T10:30+01:00"));
}

#[test]
fn an_outage_of_years_makes_up_the_last_1440_runs() {
    let (start_ms, now_ms) = (ms("2027-01-01T00:00Z"), ms("2030-01-01T00:00Z"));
    // The cron expression does not run during the repeated hour of each of the three years.
    for (expression, repeated) in [(EVERY_MINUTE, 180), ("rate(1 minute)", 0)] {
        let timetable = timetable(expression, BERLIN);
        let pending = timetable.first(start_ms).expect("a run");
        let (mut run, skipped) = timetable.catch_up(pending, now_ms, 7 * DAY_MS);
        let due = (now_ms - start_ms) / MINUTE_MS + 1 - repeated;
        assert_eq!(skipped, due - 1_440);
        for _ in 1..1_440 {
            run = timetable.after(run).expect("a run");
            assert_eq!(timetable.catch_up(run, now_ms, 7 * DAY_MS), (run, 0));
        }
        assert_eq!(run.at_ms, now_ms);
    }
}

#[test]
fn only_runs_younger_than_the_maximum_age_and_the_latest_are_made_up() {
    for expression in [EVERY_MINUTE, "rate(1 minute)"] {
        let timetable = timetable(expression, "UTC");
        let pending = timetable.first(0).expect("a run");
        for (max_age_ms, expected) in [(0, 10), (60_001, 9), (600_000, 1), (600_001, 0)] {
            let (run, skipped) = timetable.catch_up(pending, 10 * MINUTE_MS, max_age_ms);
            assert_eq!((run.at_ms, skipped), (expected * MINUTE_MS, expected));
        }
    }
}

#[test]
fn a_jump_to_the_year_9999_is_counted_exactly() {
    let timetable = timetable(EVERY_MINUTE, "UTC");
    let pending = timetable.first(0).expect("a run");
    let (run, skipped) = timetable.catch_up(pending, ms("9999-01-01T00:00Z"), DAY_MS);
    assert_eq!(format_utc(run.at_ms), "2199-12-31T23:59:00Z");
    assert_eq!(skipped, run.at_ms / MINUTE_MS);
    assert_eq!(timetable.after(run), None);
}

#[test]
fn extreme_times_do_not_overflow() {
    for expression in [
        "cron(0 0 1 1 ? *)",
        "rate(1 minute)",
        "rate(213503982334 days)",
    ] {
        for (zone, at_ms) in [(NEW_YORK, 0), (BERLIN, 0), (BERLIN, u64::MAX)] {
            let timetable = timetable(expression, zone);
            timetable.first(at_ms);
            timetable.format_local(at_ms);
            for local_s in [i64::MIN, 0, i64::MAX - 1, i64::MAX] {
                for max_age_ms in [0, u64::MAX] {
                    timetable.catch_up(RunTime { at_ms, local_s }, u64::MAX, max_age_ms);
                }
            }
        }
    }
    assert_eq!(format_utc(u64::MAX), "9999-12-31T23:59:59Z");
}
