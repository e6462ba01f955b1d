//! The expressions that are accepted and rejected.

use super::{Timetable, ms, runs, timetable};

fn error(expression: &str, zone: &str) -> String {
    let result = Timetable::parse(expression, zone, None, None);
    result.expect_err(expression).to_string()
}

fn assert_rejected(expressions: &[&str]) {
    for expression in expressions {
        let message = error(expression, "UTC");
        let prefix = format!("Invalid Schedule Expression {expression}. ");
        assert!(message.starts_with(&prefix), "{message}");
        assert!(message.ends_with('.'), "{message}");
    }
}

fn assert_accepted(expressions: &[&str]) {
    for expression in expressions {
        let first = timetable(expression, "UTC").first(0);
        assert!(first.is_some(), "{expression}");
    }
}

/// LocalStack recorded these cases from AWS in `test_scheduler.snapshot.json`.
#[test]
fn matches_the_scheduler_responses_that_localstack_recorded() {
    assert_accepted(&["at(2022-12-31T23:59:59)"]);
    assert_rejected(&[
        "cron(0 1 * * * *)",
        "cron(7 20 * * NOT *)",
        "cron(INVALID)",
        "cron(0 dummy ? * MON-FRI *)",
        "cron(71 8 1 * ? *)",
        "cron()",
        "rate(10 seconds)",
        "rate(10 years)",
        "rate()",
        "rate(10)",
        "rate(10 minutess)",
        "rate(foo minutes)",
        "rate(-10 minutes)",
        "rate( 10 minutes )",
        " rate(10 minutes)",
        "at(2021-12-31T23:59:59Z)",
        "at(2021-12-31)",
    ]);
}

/// These cases are from a third party's published notes on the responses of EventBridge Scheduler
/// in us-east-2 on 2026-11-03.
#[test]
fn matches_the_reported_scheduler_responses() {
    assert_accepted(&[
        "rate(1 minutes)",
        "rate(5 minute)",
        "rate(1 hours)",
        "rate(2 hour)",
        "rate(1 day)",
        "rate(2 days)",
        "rate(100000 days)",
        "rate(1 MINUTE)",
        "at(2030-01-01T00:00)",
        "cron(0 12 L-3 * ? *)",
        "cron(5/0 * * * ? *)",
        "cron(0  12 * * ? *)",
        "cron(0\t12 * * ? *)",
        "cron(0 12 ? * mon *)",
        "cron(0/30 20-2 ? * MON-FRI *)",
        "cron(0 0 1 1 ? 2099)",
    ]);
    assert_rejected(&[
        "rate(0 minutes)",
        "at(2030-01-01T00:00:00.000)",
        "at(2030-1-1T00:00:00)",
        "at(2030-01-01 00:00:00)",
        // AWS rejects these two with another message, which says that they never run.
        "cron(0 12 * * ? 1969)",
        "cron(0 12 * * ? 2200)",
    ]);
    timetable("rate(1 day)", "US/Eastern");
    let message = error("rate(10 seconds)", "Mars/Olympus");
    assert!(message.starts_with("Invalid timezone Mars/Olympus. "));
}

/// LocalStack's `test_events_schedule.py` verified these cases against EventBridge rules.
#[test]
fn accepts_the_cron_expressions_of_eventbridge_rules() {
    assert_accepted(&[
        "cron(0 2 ? * SAT *)",
        "cron(0 12 * * ? *)",
        "cron(5,35 14 * * ? *)",
        "cron(15 10 ? * 6L 2002-2005)",
        "cron(0 2 ? * SAT#3 *)",
        "cron(* * ? * SAT#3 *)",
        "cron(0/5 5 ? JAN 1-5 2022)",
        "cron(0 18 ? * MON-FRI *)",
        "cron(0 8 1 * ? *)",
        "cron(0/15 * * * ? *)",
        "cron(0/5 8-17 ? * MON-FRI *)",
        "cron(0/30 0-2 ? * MON-FRI *)",
    ]);
}

#[test]
fn rejects_other_dialects_and_values_out_of_range() {
    assert_rejected(&[
        "",
        "cron(@daily)",
        "cron(0 0 * * ?)",
        "cron(0 0 0 * * ? *)",
        "cron(0 0 ? * ? *)",
        "cron(? 0 * * ? *)",
        "cron(0 24 * * ? *)",
        "cron(+1 0 * * ? *)",
        "cron(1, 0 * * ? *)",
        "cron(1/ 0 * * ? *)",
        "cron(0 0 0 * ? *)",
        "cron(0 0 32W * ? *)",
        "cron(0 0 1,L * ? *)",
        "cron(0 0 L-31 * ? *)",
        "cron(0 0 ? * 0 *)",
        "cron(0 0 ? * 3#6 *)",
        "cron(0 0 ? * 3#1,6#3 *)",
        "cron(0 0 * * ? 2030-2029)",
        "rate(18446744073709551615 days)",
        "at(2027-02-29T00:00:00)",
        "at(2027-01-01T23:59:60)",
    ]);
}

#[test]
fn errors_say_what_is_wrong() {
    assert_eq!(
        error("cron(0 0 ? * 0 *)", "UTC"),
        "Invalid Schedule Expression cron(0 0 ? * 0 *). \
         The day-of-week field takes values from 1 to 7 or SUN to SAT, not \"0\"."
    );
    for zone in ["", "Etc/Unknown", "+01:00"] {
        assert!(error("rate(1 day)", zone).starts_with("Invalid timezone"));
    }
    let reversed = Timetable::parse("rate(1 day)", "UTC", Some(2), Some(1));
    assert_eq!(
        reversed.expect_err("reversed dates").to_string(),
        "The StartDate you specify must come before the EndDate."
    );
}

#[test]
fn day_rules_select_the_expected_dates() {
    for (fields, expected) in [
        ("L * ? *", ["2027-01-31", "2027-02-28"]),
        ("L-3 * ? *", ["2027-01-28", "2027-02-25"]),
        ("LW * ? *", ["2027-01-29", "2027-02-26"]),
        ("1W MAY,AUG ? *", ["2027-05-03", "2027-08-02"]),
        ("31W * ? *", ["2027-01-29", "2027-03-31"]),
        ("? * 1 *", ["2027-01-03", "2027-01-10"]),
        ("? * L *", ["2027-01-02", "2027-01-09"]),
        ("? * FRIL *", ["2027-01-29", "2027-02-26"]),
        ("? * 3#5 *", ["2027-03-30", "2027-06-29"]),
        ("? * FRI-MON/3 *", ["2027-01-01", "2027-01-04"]),
        ("1 NOV-JAN ? *", ["2027-01-01", "2027-11-01"]),
        ("29 2 ? 2096-2199", ["2096-02-29", "2104-02-29"]),
    ] {
        let timetable = timetable(&format!("cron(0 0 {fields})"), "UTC");
        let runs = runs(&timetable, ms("2027-01-01T00:00Z")).take(2);
        let times: Vec<u64> = runs.map(|run| run.at_ms).collect();
        let expected = expected.map(|date| ms(&format!("{date}T00:00Z")));
        assert_eq!(times, expected, "{fields}");
    }
}
