//! Shows that the checker accepts a history at each limit, and rejects one just beyond it.

use squorum_types::controls::Control::{MaxInFlight, MaxMessages, MaxRate, Paused, RetryDelay};
use squorum_types::controls::{Control, Controls};

use super::PARTITIONS;
use super::checker::{Checker, Event};
use crate::oracle::Rule;

/// An event of a partition at a time on its shard's clock.
type Step = (usize, u64, Event);

fn configured(version: u64, values: &[(Control, &str)]) -> Event {
    let mut controls = Controls::default();
    for (control, value) in values {
        controls.set(*control, value).expect("the value is valid");
    }
    Event::Configured(version, controls)
}

/// Returns the nth delivery of a message, with a visibility timeout of one second.
fn delivery(seq: u64, nth: u64) -> Event {
    Event::Delivered {
        seq,
        receive_count: nth,
        number: nth,
        timeout_ms: 1_000,
    }
}

/// Returns a checker whose partitions each have messages 1 and 2, and then get one control.
fn queue_with(control: Control, value: &str) -> Checker {
    let mut checker = Checker::default();
    for event in [
        configured(1, &[]),
        Event::Sent(1),
        Event::Sent(2),
        configured(2, &[(control, value)]),
    ] {
        (0..PARTITIONS).for_each(|index| checker.record(index, event));
    }
    checker
}

fn violated(control: Control, value: &str, steps: &[Step]) -> Vec<Rule> {
    let mut checker = queue_with(control, value);
    for &(index, clock_ms, event) in steps {
        checker.record(
            index,
            Event::Time {
                clock_ms,
                wall_ms: clock_ms,
            },
        );
        checker.record(index, event);
    }
    checker.check_rates();
    checker.violations.iter().map(|it| it.rule).collect()
}

#[test]
fn the_rate_covers_all_partitions_and_does_not_save_up() {
    let third_at = |at_ms| {
        let steps = [
            (0, 0, delivery(1, 1)),
            (1, 5_000, delivery(1, 1)),
            (2, 5_000, delivery(1, 1)),
            (0, at_ms, delivery(2, 1)),
        ];
        violated(MaxRate, "10/s burst=2", &steps)
    };
    assert_eq!(third_at(5_100), []);
    assert_eq!(third_at(5_099), [Rule::Limit]);
}

#[test]
fn only_a_new_rate_starts_a_new_window() {
    let after = |values: &[(Control, &str)]| {
        let steps = [
            (0, 0, delivery(1, 1)),
            (0, 1, configured(3, values)),
            (0, 2, delivery(2, 1)),
        ];
        violated(MaxRate, "1/s", &steps)
    };
    assert_eq!(after(&[(MaxRate, "2/s")]), []);
    assert_eq!(
        after(&[(MaxRate, "1/s"), (MaxInFlight, "9")]),
        [Rule::Limit]
    );
}

#[test]
fn a_clock_offset_is_excused_only_if_the_commit_order_proves_it() {
    let with_first_at = |at_ms| {
        let steps = [
            (0, 1_000, delivery(1, 1)),
            (0, at_ms, Event::Refused),
            (1, 1_050, delivery(1, 1)),
        ];
        violated(MaxRate, "10/s burst=1", &steps)
    };
    assert_eq!(with_first_at(1_100), []);
    assert_eq!(with_first_at(1_050), [Rule::Limit]);
}

#[test]
fn a_message_must_leave_flight_before_another_takes_its_place() {
    let after = |step| {
        violated(
            MaxInFlight,
            "1",
            &[(1, 0, delivery(1, 1)), step, (2, 1_000, delivery(1, 1))],
        )
    };
    assert_eq!(after((1, 5, Event::Deleted(1))), []);
    assert_eq!(after((1, 5, Event::Undone(1, 1))), []);
    assert_eq!(after((1, 5, Event::Purged(1))), []);
    assert_eq!(after((1, 1_000, Event::Refused)), []);
    assert_eq!(after((1, 5, configured(3, &[]))), []);
    assert_eq!(after((1, 999, Event::Refused)), [Rule::Limit]);
    assert_eq!(after((1, 5, Event::Undone(1, 7))), [Rule::Limit]);
    assert_eq!(after((2, 5, Event::Purged(1))), [Rule::Returned]);
}

#[test]
fn a_late_heartbeat_must_not_put_a_message_in_flight() {
    let counted = |in_flight| Event::Counted {
        stored: 2,
        in_flight,
    };
    let ending_with = |in_flight| {
        let heartbeat = Event::Changed {
            seq: 1,
            timeout_ms: 1_000,
        };
        let steps = [
            (0, 0, delivery(1, 1)),
            (0, 1_000, delivery(2, 1)),
            (0, 1_000, counted(1)),
            (0, 1_001, heartbeat),
            (0, 1_001, counted(in_flight)),
        ];
        violated(MaxInFlight, "1", &steps)
    };
    assert_eq!(ending_with(1), []);
    assert_eq!(ending_with(2), [Rule::Limit]);
}

#[test]
fn a_send_must_fit_into_the_whole_queue() {
    let sends = [(1, 0, Event::Sent(3)), (2, 0, Event::Sent(3))];
    assert_eq!(violated(MaxMessages, "8", &sends), []);
    assert_eq!(violated(MaxMessages, "7", &sends), [Rule::Limit]);
}

#[test]
fn a_pause_lasts_until_its_end() {
    let at = |at_ms| {
        violated(
            Paused,
            "1970-01-01T00:00:02Z",
            &[(1, at_ms, delivery(1, 1))],
        )
    };
    assert_eq!(at(2_000), []);
    assert_eq!(at(1_999), [Rule::Paused]);
}

#[test]
fn the_retry_delay_grows_and_follows_both_returns_and_timeouts() {
    let returned = Event::Changed {
        seq: 1,
        timeout_ms: 0,
    };
    let at = |second_ms, third_ms| {
        let steps = [
            (0, 0, delivery(1, 1)),
            (0, 10, returned),
            (0, second_ms, delivery(1, 2)),
            (0, third_ms, delivery(1, 3)),
        ];
        violated(RetryDelay, "min=100ms factor=3", &steps)
    };
    assert_eq!(at(110, 1_410), []);
    assert_eq!(at(109, 1_410), [Rule::Early]);
    assert_eq!(at(110, 1_409), [Rule::Early]);
}

#[test]
fn a_delivery_that_is_undone_after_its_timeout_has_no_retry_delay() {
    let after_undoing = |number| {
        let steps = [
            (0, 0, delivery(1, 1)),
            (0, 1_010, Event::Undone(1, number)),
            (0, 1_020, delivery(1, 1)),
        ];
        violated(RetryDelay, "min=100ms", &steps)
    };
    assert_eq!(after_undoing(1), []);
    assert_eq!(after_undoing(7), [Rule::Early]);
}

#[test]
fn a_message_must_not_vanish() {
    let counted = |stored| {
        [(
            0,
            0,
            Event::Counted {
                stored,
                in_flight: 0,
            },
        )]
    };
    assert_eq!(violated(MaxRate, "off", &counted(2)), []);
    assert_eq!(violated(MaxRate, "off", &counted(1)), [Rule::Lost]);
}

#[test]
fn a_confirmed_change_must_have_reached_every_partition() {
    let mut checker = queue_with(MaxInFlight, "1");
    checker.confirm(MaxInFlight, &[Some("1".to_owned())]);
    assert_eq!(checker.violations, []);
    checker.record(0, configured(3, &[]));
    checker.confirm(MaxInFlight, &[None]);
    assert_eq!(checker.violations.len(), 1);
}
