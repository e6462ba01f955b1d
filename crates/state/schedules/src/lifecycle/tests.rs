#![allow(clippy::unwrap_used)]

use prost::Message;
use squorum_proto::schedule::{RunCounts, Target};

use super::*;

const MINUTE: u64 = 60_000;
const YEAR: u64 = 365 * 24 * 60 * MINUTE;
/// 2030-01-01T00:00:00Z
const START: u64 = 1_893_456_000_000;

fn definition(expression: &str) -> Definition {
    Definition {
        expression: expression.to_owned(),
        time_zone: "UTC".to_owned(),
        target: Some(Target {
            retries_max: 185,
            age_max_seconds: 86_400,
            ..Target::default()
        }),
        ..Definition::default()
    }
}

fn created(definition: Definition) -> Schedule {
    let blank = Schedule {
        name: "name".to_owned(),
        id: Bytes::from_static(&[7; 16]),
        created_at_ms: START,
        token_digest: token_digest("token", &[]),
        ..Schedule::default()
    };
    define(blank, definition, Timestamp(START)).unwrap()
}

fn timetable(schedule: &Schedule) -> Timetable {
    timetable_of(schedule.definition.as_ref().unwrap()).unwrap()
}

fn ran(schedule: Schedule, now: u64) -> Schedule {
    let (timetable, outcome) = (timetable(&schedule), (RunOutcome::Enqueued, None));
    finish(schedule, &timetable, outcome, Timestamp(now)).unwrap()
}

fn updated(schedule: Schedule, now: u64, edit: impl FnOnce(&mut Definition)) -> Schedule {
    let mut definition = schedule.definition.clone().unwrap();
    edit(&mut definition);
    define(schedule, definition, Timestamp(now)).unwrap()
}

fn describe(definition: &mut Definition) {
    definition.description = Some("new".to_owned());
}

fn disabled_and_enabled(schedule: Schedule, now: u64) -> Schedule {
    let disabled = updated(schedule, now, |it| it.is_disabled = true);
    assert_eq!(next(&disabled), None);
    updated(disabled, now, |it| it.is_disabled = false)
}

fn next(schedule: &Schedule) -> Option<u64> {
    schedule.next.as_ref().map(|it| it.scheduled_at_ms)
}

#[test]
fn a_schedule_that_ends_early_leaves_a_tombstone_for_its_token() {
    let schedule = created(Definition {
        is_deleted_after_completion: true,
        ..definition("at(2020-01-01T00:00:00)")
    });
    let rest = ran(schedule.clone(), START + 1);
    assert!(summary(&rest).is_tombstone);
    assert_eq!(rest.token_digest, token_digest("token", &[]));
    assert_eq!(rest.next.unwrap().due_at_ms, START + 5 * MINUTE);
    let (timetable, late) = (timetable(&schedule), Timestamp(START + 5 * MINUTE));
    assert_eq!(
        finish(schedule, &timetable, (RunOutcome::Enqueued, None), late),
        None
    );
}

#[test]
fn an_update_neither_restarts_a_rate_nor_swallows_a_due_run() {
    let schedule = ran(created(definition("rate(5 minutes)")), START);
    for now in [START + MINUTE, START + 7 * MINUTE] {
        assert_eq!(
            next(&updated(schedule.clone(), now, describe)),
            Some(START + 5 * MINUTE)
        );
    }
    let faster = updated(schedule, START + MINUTE, |it| {
        it.expression = "rate(2 minutes)".into()
    });
    assert_eq!(next(&faster), Some(START + MINUTE));
}

#[test]
fn an_update_revives_a_completed_schedule_only_for_a_new_time() {
    let schedule = ran(created(definition("at(2030-01-01T00:00:00)")), START);
    assert_eq!(next(&updated(schedule.clone(), START + 1, describe)), None);
    assert_eq!(
        next(&disabled_and_enabled(schedule.clone(), START + 1)),
        None
    );
    let moved = updated(schedule, START + 1, |it| {
        it.expression = "at(2030-01-01T00:01:00)".into()
    });
    assert_eq!(next(&moved), Some(START + MINUTE));
}

#[test]
fn an_update_counts_the_due_runs_that_it_cancels() {
    let schedule = retry(
        created(definition("rate(1 minute)")),
        Failure::default(),
        Timestamp(START),
    );
    let skipped = |it: Schedule| it.counts.unwrap_or_default().skipped;
    let now = START + 2 * MINUTE + 1_500;
    assert_eq!(
        skipped(updated(schedule.clone(), now, |it| it.is_disabled = true)),
        3
    );
    let daily = |it: &mut Definition| it.expression = "cron(0 3 * * ? *)".into();
    assert_eq!(skipped(updated(schedule.clone(), START + 1, daily)), 1);
    let repaired = updated(schedule, now, describe);
    assert_eq!(
        repaired
            .next
            .as_ref()
            .map(|it| (it.failed_attempts, it.due_at_ms)),
        Some((1, now))
    );
    assert_eq!(skipped(repaired), 0);
}

#[test]
fn disabling_a_due_one_time_schedule_skips_no_run() {
    let schedule = created(definition("at(2030-01-01T00:00:00)"));
    let schedule = disabled_and_enabled(schedule, START + 1);
    assert_eq!(next(&schedule), Some(START));
    assert_eq!(schedule.counts.unwrap_or_default().skipped, 0);
}

#[test]
fn a_new_end_date_keeps_the_rhythm_of_a_rate() {
    let schedule = ran(created(definition("rate(5 minutes)")), START);
    let ending = |end_ms| {
        next(&updated(schedule.clone(), START + MINUTE, |it| {
            it.end_ms = Some(end_ms)
        }))
    };
    assert_eq!(ending(START + YEAR), Some(START + 5 * MINUTE));
    assert_eq!(ending(START + 2 * MINUTE), None);
}

#[test]
fn a_start_date_that_has_just_passed_gets_its_run() {
    for (age, expected) in [(300, START - 300), (MINUTE, START + 4 * MINUTE)] {
        let schedule = created(Definition {
            start_ms: Some(START - age),
            ..definition("rate(5 minutes)")
        });
        assert_eq!(next(&schedule), Some(expected));
    }
}

#[test]
fn a_clock_that_steps_back_repeats_no_run() {
    let schedule = ran(
        created(definition("cron(* * * * ? *)")),
        START - 10 * MINUTE,
    );
    assert_eq!(next(&schedule), Some(START + MINUTE));
    let schedule = disabled_and_enabled(schedule, START - 10 * MINUTE);
    assert_eq!(next(&schedule), Some(START + MINUTE));
}

#[test]
fn an_update_repairs_a_schedule_that_ran_while_the_clock_was_a_year_ahead() {
    let mut schedule = created(definition("cron(0 0 * * ? *)"));
    let timetable = timetable(&schedule);
    assert_eq!(
        skip_missed(&mut schedule, &timetable, Timestamp(START + YEAR + MINUTE)),
        365
    );
    let schedule = ran(schedule, START + YEAR + MINUTE);
    assert!(next(&schedule) > Some(START + YEAR));
    let schedule = updated(schedule, START + MINUTE, describe);
    assert_eq!(next(&schedule), Some(START + 24 * 60 * MINUTE));
    assert_eq!(schedule.counts.unwrap().skipped, 365);
}

#[test]
fn a_schedule_that_would_never_run_is_rejected() {
    let definition = definition("cron(0 0 30 2 ? *)");
    let result = define(Schedule::default(), definition, Timestamp(START));
    assert!(matches!(result, Err(ScheduleError::NeverRuns)));
}

#[test]
fn a_flexible_window_ends_before_the_next_run() {
    let mut schedule = created(Definition {
        window_minutes: 15,
        ..definition("rate(2 minutes)")
    });
    let mut delays = Vec::new();
    for _ in 0..100 {
        let next = schedule.next.clone().unwrap();
        delays.push(next.due_at_ms - next.scheduled_at_ms);
        schedule = ran(schedule, next.due_at_ms);
    }
    delays.sort_unstable();
    assert!(delays[0] < MINUTE / 2 && (3 * MINUTE / 2..2 * MINUTE).contains(&delays[99]));
}

#[test]
fn the_retry_policy_counts_from_the_first_attempt() {
    let mut definition = definition("at(2020-01-01T00:00:00)");
    let target = definition.target.as_mut().unwrap();
    (target.retries_max, target.age_max_seconds) = (2, 60);
    let schedule = created(definition);
    assert!(may_retry(&schedule, Timestamp(START)));
    let schedule = retry(schedule, Failure::default(), Timestamp(START));
    assert_eq!(schedule.next.as_ref().unwrap().due_at_ms, START + 1_000);
    assert!(may_retry(&schedule, Timestamp(START + MINUTE - 1)));
    assert!(!may_retry(&schedule, Timestamp(START + MINUTE)));
    let schedule = retry(schedule, Failure::default(), Timestamp(START + 1_000));
    assert_eq!(schedule.next.as_ref().unwrap().due_at_ms, START + 3_000);
    assert!(!may_retry(&schedule, Timestamp(START + 3_000)));
}

#[test]
fn runs_that_fail_together_are_not_retried_together() {
    let fifth_delay = |number: u32| {
        let mut schedule = created(definition("rate(1 day)"));
        schedule.name = format!("run-{number}");
        for _ in 0..5 {
            schedule = retry(schedule, Failure::default(), Timestamp(START));
        }
        schedule.next.unwrap().due_at_ms - START
    };
    let seconds = std::collections::BTreeSet::from_iter((0..100).map(|it| fifth_delay(it) / 1_000));
    assert!(
        seconds.len() >= 7 && seconds.iter().all(|it| (9..=16).contains(it)),
        "{seconds:?}"
    );
}

/// The expected bytes are part of the on-disk format, and must never change.
#[test]
fn golden() {
    let hex = |bytes: &[u8]| String::from_iter(bytes.iter().map(|byte| format!("{byte:02x}")));
    let failure = Failure {
        code: "c".into(),
        message: "m".into(),
    };
    let schedule = Schedule {
        name: "n".into(),
        id: "i".into(),
        definition: Some(Definition {
            expression: "e".into(),
            time_zone: "z".into(),
            start_ms: Some(1),
            end_ms: Some(2),
            window_minutes: 3,
            is_deleted_after_completion: true,
            is_disabled: true,
            description: Some("d".into()),
            target: Some(Target {
                arn: "a".into(),
                role_arn: "r".into(),
                input: Some("i".into()),
                message_group_id: "g".into(),
                dead_letter_arn: "d".into(),
                retries_max: 4,
                age_max_seconds: 5,
            }),
        }),
        created_at_ms: 6,
        modified_at_ms: 7,
        token_digest: "t".into(),
        base_url: "u".into(),
        next: Some(PendingRun {
            scheduled_at_ms: 8,
            local_s: -1,
            due_at_ms: 9,
            failed_attempts: 10,
            first_attempt_at_ms: 11,
            failure: Some(failure.clone()),
        }),
        last: Some(LastRun {
            scheduled_at_ms: 12,
            ended_at_ms: 13,
            outcome: RunOutcome::Dropped.into(),
            failure: Some(failure),
        }),
        counts: Some(RunCounts {
            enqueued: 14,
            failed: 15,
            skipped: 16,
        }),
    };
    let expected = "0a016e1201691a280a016512017a180120022803300138014201644a130a01611201721a0169220167\
        2a016430043805200628073201743a01754212080810011809200a280b32060a016312016d4a0e080c100d1803\
        22060a016312016d5206080e100f1810";
    assert_eq!(hex(&schedule.encode_to_vec()), expected);
    let expected = "1201741806200728013201653a017a4201614808500a580c60036a0172";
    let stored_at = |level| hex(&stored_summary(&schedule, level).encode_to_vec());
    assert_eq!(stored_at(17), expected);
    assert_eq!(stored_at(18), format!("{expected}700d"));
    assert_eq!(
        hex(&execution_id(b"i", 8)),
        "190ebd132f34e49a607b954cc26dd84c"
    );
}

/// Repeats the request that has created a schedule, and returns what is stored afterwards.
fn created_again(stored: Schedule, definition: &Definition, now: u64) -> Schedule {
    let blank = Schedule {
        created_at_ms: now,
        token_digest: stored.token_digest.clone(),
        ..Schedule::default()
    };
    let new = define(blank, definition.clone(), Timestamp(now)).unwrap();
    repeat_creation(new, &summary(&stored))
        .unwrap()
        .unwrap_or(stored)
}

fn deleted(schedule: &Schedule, now: u64) -> Schedule {
    delete("name", &summary(schedule), Timestamp(now)).unwrap()
}

#[test]
fn a_repeated_creation_restores_a_deleted_schedule_without_its_due_run() {
    let (rate, now) = (definition("rate(1 hour)"), START + MINUTE);
    let fresh = created(rate.clone());
    assert_eq!(created_again(fresh.clone(), &rate, now), fresh);
    assert_eq!(
        next(&created_again(deleted(&fresh, START), &rate, now)),
        Some(now)
    );
    let again = created_again(deleted(&ran(fresh, START), START), &rate, now);
    assert_eq!(next(&again), Some(now + 60 * MINUTE));
}

/// Tries every sequence of seven steps. Each step waits, runs, deletes or repeats the creation.
#[test]
fn no_sequence_of_deletes_and_repeated_creations_repeats_a_run() {
    let started = Definition {
        start_ms: Some(START),
        ..definition("rate(1 minute)")
    };
    let self_deleting = Definition {
        is_deleted_after_completion: true,
        ..definition("at(2030-01-01T00:00:30)")
    };
    let others = [
        "at(2020-01-01T00:00:00)",
        "rate(1 minute)",
        "cron(* * * * ? *)",
    ];
    for definition in others
        .map(definition)
        .into_iter()
        .chain([started, self_deleting])
    {
        for steps in 0..1 << 14 {
            let (mut stored, mut now, mut last) = (created(definition.clone()), START, None);
            for step in (0..7).map(|index| (steps >> (2 * index)) & 3) {
                let due = next(&stored).filter(|it| *it <= now);
                match (step, stored.definition.is_some(), due) {
                    (0, ..) => now += 35_000,
                    (1, true, Some(at_ms)) => {
                        let is_new = last.replace(at_ms).is_none_or(|it| it + MINUTE <= at_ms);
                        assert!(is_new, "{steps:b} repeats a run of {definition:?}");
                        stored = ran(stored, now);
                    }
                    (2, true, _) => stored = deleted(&stored, now),
                    (3, ..) => {
                        stored = created_again(stored, &definition, now);
                        let is_complete = definition.is_deleted_after_completion && last.is_some();
                        assert_eq!(stored.definition.is_none(), is_complete, "{steps:b}");
                    }
                    _ => {}
                }
            }
        }
    }
}
