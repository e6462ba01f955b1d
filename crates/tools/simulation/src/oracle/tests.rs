//! Tests for the correctness checks.
//!
//! Each rule is tested with a history that violates it. It is also tested with a similar history
//! that must be accepted because the outcome of an operation is uncertain.

use squorum_types::{MessageId, Timestamp};

use super::restored::Restore;
use super::*;
use crate::environment::EPOCH_MS;
use crate::history::{
    CallNumber, Changed, Counted, EmptyReceive, Interval, Published, ReceiveUnknown, SendOutcome,
    Sent, Tag,
};

const OPTIONS: OracleOptions = OracleOptions {
    has_low_move_limit: false,
    counts_unconfirmed_receives: false,
    clock_skew_ms: 20,
    find_ms: 500,
    visibility_timeout_ms_max: 2_000,
    is_drained: true,
    redriven_queue: None,
};

fn interval(began_ms: u64) -> Interval {
    let ended_ms = began_ms + 10;
    Interval { began_ms, ended_ms }
}

fn id(number: u64) -> MessageId {
    MessageId(u128::from(number).to_be_bytes())
}

fn sent(tag: u64, at_ms: u64, group: Option<&str>) -> Sent {
    let sequence = group.map(|_| u128::from(tag));
    Sent {
        queue: 0,
        tag: Tag(tag),
        group: group.map(str::to_owned),
        interval: interval(at_ms),
        outcome: SendOutcome::Acknowledged {
            id: id(tag),
            sequence,
        },
    }
}

/// Builds the record of a receive that returned a single message.
fn received(tag: u64, call: u64, at_ms: u64, group: Option<&str>) -> Received {
    Received {
        queue: 0,
        origin: 0,
        tag: Tag(tag),
        id: id(tag),
        handle: format!("{tag}-{call}"),
        group: group.map(str::to_owned),
        sequence: group.map(|_| u128::from(tag)),
        sent_at: Timestamp(EPOCH_MS),
        call: CallNumber(call),
        position_in_response: 0,
        interval: interval(at_ms),
        visibility_timeout_ms: 2_000,
    }
}

fn changed(of: &Received, at_ms: u64, change: Change, outcome: ChangeOutcome) -> Changed {
    of.changed(change, interval(at_ms), outcome)
}

fn deleted(of: &Received, at_ms: u64) -> Changed {
    changed(of, at_ms, Change::Delete, ChangeOutcome::Done)
}

fn history(sends: Vec<Sent>, receives: Vec<Received>, changes: Vec<Changed>) -> History {
    History {
        sends,
        receives,
        changes,
        ..History::default()
    }
}

/// Returns the rules that the history violates.
fn broken(history: &History) -> Vec<Rule> {
    let mut rules: Vec<_> = check(history, &OPTIONS).iter().map(|v| v.rule).collect();
    rules.dedup();
    rules
}

const NONE: [Rule; 0] = [];

#[test]
fn a_send_receive_and_delete_is_valid() {
    for group in [None, Some("a")] {
        let first = received(1, 1, 100, group);
        let delete = deleted(&first, 200);
        assert_eq!(
            broken(&history(vec![sent(1, 0, group)], vec![first], vec![delete])),
            NONE
        );
    }
}

#[test]
fn acknowledged_or_received_messages_must_not_be_lost() {
    let mut history = history(vec![sent(1, 0, None)], vec![], vec![]);
    assert_eq!(broken(&history), [Rule::Lost]);
    history.sends[0].outcome = SendOutcome::Unknown;
    assert_eq!(broken(&history), NONE);
    let first = received(1, 1, 100, None);
    history.receives.push(first.clone());
    assert_eq!(broken(&history), [Rule::Lost]);
    let unknown = changed(&first, 200, Change::Delete, ChangeOutcome::Unknown);
    history.changes.push(unknown);
    assert_eq!(broken(&history), NONE);
    history.changes[0].outcome = ChangeOutcome::Rejected;
    assert_eq!(broken(&history), [Rule::Lost]);
}

#[test]
fn a_message_must_come_from_its_own_queue() {
    let elsewhere = Sent {
        queue: 1,
        outcome: SendOutcome::Unknown,
        ..sent(1, 0, None)
    };
    let mut history = history(vec![elsewhere], vec![], vec![]);
    consume(&mut history, 1, 100);
    assert_eq!(broken(&history), [Rule::Invented, Rule::Misplaced]);
}

#[test]
fn only_sent_messages_may_be_received() {
    let first = received(1, 1, 100, None);
    let delete = deleted(&first, 200);
    let mut history = history(vec![], vec![first], vec![delete]);
    assert_eq!(broken(&history), [Rule::Invented]);
    history.sends.push(Sent {
        outcome: SendOutcome::Rejected,
        ..sent(1, 0, None)
    });
    assert_eq!(broken(&history), [Rule::Invented]);
    history.sends[0].outcome = SendOutcome::Unknown;
    assert_eq!(broken(&history), NONE);
}

#[test]
fn sends_of_one_deduplication_id_are_one_message() {
    let first = received(1, 1, 100, Some("a"));
    let delete = deleted(&first, 200);
    let again = sent(1, 300, Some("a"));
    let sends = vec![sent(1, 0, Some("a")), again];
    let mut history = history(sends, vec![first], vec![delete]);
    assert_eq!(broken(&history), NONE);
    history.sends[1].outcome = SendOutcome::Acknowledged {
        id: id(9),
        sequence: Some(9),
    };
    assert_eq!(broken(&history), [Rule::Duplicated]);
}

#[test]
fn a_redriven_message_never_returns_to_an_earlier_id() {
    let violations = |ids: &[u64], redriven_queue| {
        let receives = ids.iter().zip(1..).map(|(number, call)| Received {
            id: id(*number),
            ..received(1, call, call * 3_000, None)
        });
        let history = history(vec![sent(1, 0, None)], receives.collect(), Vec::new());
        let rules = OracleOptions {
            is_drained: false,
            redriven_queue,
            ..OPTIONS
        };
        let found = super::check(&history, &rules).into_iter();
        found.filter(|it| it.rule == Rule::Duplicated).count()
    };
    assert_eq!(violations(&[1, 2, 2, 3], Some(0)), 0);
    assert_eq!(violations(&[1, 2], None), 1);
    assert_eq!(violations(&[2, 1], Some(0)), 1);
    assert_eq!(violations(&[1, 2, 3, 2], Some(0)), 1);
}

#[test]
fn deleted_messages_must_not_be_redelivered() {
    let (first, second) = (received(1, 1, 100, None), received(1, 2, 3_000, None));
    let delete = deleted(&first, 200);
    let mut history = history(
        vec![sent(1, 0, None)],
        vec![first.clone(), second],
        vec![delete],
    );
    assert_eq!(broken(&history), [Rule::Returned]);
    history.changes[0] = changed(&first, 200, Change::Delete, ChangeOutcome::Unknown);
    assert_eq!(broken(&history), NONE);
    history.changes[0] = deleted(&first, 3_005);
    assert_eq!(broken(&history), NONE);
}

#[test]
fn a_message_is_with_one_consumer_at_a_time() {
    let (first, second) = (received(1, 1, 100, None), received(1, 2, 2_050, None));
    let delete = deleted(&second, 2_200);
    let mut history = history(
        vec![sent(1, 0, None)],
        vec![first.clone(), second],
        vec![delete],
    );
    assert_eq!(broken(&history), [Rule::Early]);
    history.receives[1].interval = interval(2_070);
    assert_eq!(broken(&history), NONE);

    // Once a visibility change has succeeded, the new timeout applies. If the outcome of the change
    // is unknown, both the old and the new timeout are acceptable.
    let longer = Change::VisibilityTimeout { ms: 5_000 };
    let change = changed(&first, 500, longer, ChangeOutcome::Done);
    history.changes.push(change);
    assert_eq!(broken(&history), [Rule::Early]);
    history.changes[1].outcome = ChangeOutcome::Unknown;
    assert_eq!(broken(&history), NONE);
    history.receives[1].interval = interval(600);
    assert_eq!(broken(&history), [Rule::Early]);
    history.changes[1].change = Change::VisibilityTimeout { ms: 0 };
    assert_eq!(broken(&history), NONE);
}

#[test]
fn a_previous_consumer_may_end_the_visibility_timeout() {
    for (group, expected) in [(None, &NONE[..]), (Some("a"), &[Rule::Early])] {
        let first = received(1, 1, 100, group);
        let (second, third) = (received(1, 2, 2_200, group), received(1, 3, 2_700, group));
        let none = Change::VisibilityTimeout { ms: 0 };
        let change = changed(&first, 2_500, none, ChangeOutcome::Done);
        let delete = deleted(&third, 2_900);
        let sends = vec![sent(1, 0, group)];
        let history = history(sends, vec![first, second, third], vec![change, delete]);
        assert_eq!(broken(&history), expected);
    }
}

#[test]
fn an_extension_counts_even_if_it_is_late() {
    for changed_ms in [1_000, 2_200] {
        let (first, second) = (received(1, 1, 100, None), received(1, 2, 2_300, None));
        let extension = Change::VisibilityTimeout { ms: 2_000 };
        let changes = vec![
            changed(&first, changed_ms, extension, ChangeOutcome::Done),
            deleted(&second, 2_400),
        ];
        let history = history(vec![sent(1, 0, None)], vec![first, second], changes);
        assert_eq!(broken(&history), [Rule::Early]);
    }
}

#[test]
fn a_slow_receive_may_precede_a_late_extension() {
    // The first delivery ends at 2,100 ms, and the second receive returns at 2,510 ms.
    let cases: [(_, _, _, &[Rule]); 4] = [
        (None, 2_150, 2_200, &[]),
        (None, 2_211, 2_200, &[Rule::Early]),
        (None, 1_900, 2_000, &[Rule::Early]),
        (Some("a"), 2_150, 2_200, &[Rule::Early]),
    ];
    for (group, began_ms, changed_ms, expected) in cases {
        let (first, mut second) = (received(1, 1, 100, group), received(1, 2, 2_500, group));
        second.interval.began_ms = began_ms;
        let extension = Change::VisibilityTimeout { ms: 2_000 };
        let changes = vec![
            changed(&first, changed_ms, extension, ChangeOutcome::Done),
            deleted(&second, 2_600),
        ];
        let history = history(vec![sent(1, 0, group)], vec![first, second], changes);
        assert_eq!(broken(&history), expected, "{group:?} {began_ms}");
    }
}

#[test]
fn overlapping_calls_may_execute_in_either_order() {
    // The first receive is a long poll. While it is waiting, the second receive gets the message.
    // When the visibility timeout expires, the message is delivered again, this time to the long
    // poll.
    let (mut first, second) = (received(1, 1, 100, None), received(1, 2, 500, None));
    first.interval.ended_ms = 2_600;
    let delete = deleted(&first, 2_700);
    let history = history(vec![sent(1, 0, None)], vec![first, second], vec![delete]);
    assert_eq!(broken(&history), NONE);
}

#[test]
fn two_calls_do_not_share_a_delivery() {
    let first = received(1, 1, 100, None);
    let mut second = received(1, 2, 2_500, None);
    second.handle.clone_from(&first.handle);
    let delete = deleted(&first, 2_600);
    let mut history = history(vec![sent(1, 0, None)], vec![first, second], vec![delete]);
    assert_eq!(broken(&history), [Rule::Early]);
    // If the second receive is a retry of the first, it may return the same message with the same
    // receipt handle.
    history.receives[1].call = CallNumber(1);
    assert_eq!(broken(&history), NONE);
}

#[test]
fn a_group_is_numbered_in_the_order_of_its_sends() {
    let (first, second) = (
        received(2, 1, 400, Some("a")),
        received(1, 2, 300, Some("a")),
    );
    let deletes = vec![deleted(&first, 500), deleted(&second, 350)];
    let sends = vec![sent(2, 0, Some("a")), sent(1, 100, Some("a"))];
    let mut history = history(sends, vec![first, second], deletes);
    assert_eq!(broken(&history), [Rule::Order]);
    history.sends[1].interval.began_ms = 5;
    assert_eq!(broken(&history), NONE);
}

#[test]
fn a_group_is_delivered_in_order() {
    let group = Some("a");
    let (first, second) = (received(1, 1, 400, group), received(2, 2, 300, group));
    let deletes = vec![deleted(&first, 500), deleted(&second, 350)];
    let sends = vec![sent(1, 0, group), sent(2, 100, group)];
    let mut history = history(sends, vec![first, second], deletes);
    assert_eq!(broken(&history), [Rule::Order]);
    // It's valid to return both messages in one response, as long as they are in order.
    history.receives[0].call = CallNumber(2);
    history.receives[0].interval = interval(300);
    history.receives[1].position_in_response = 1;
    assert_eq!(broken(&history), NONE);
    history.receives[0].position_in_response = 2;
    assert_eq!(broken(&history), [Rule::Order]);
    // If the outcome of the first send is unknown, the first message may never have existed. It's
    // then valid to deliver the second message without the first.
    history.receives.remove(0);
    history.sends[0].outcome = SendOutcome::Unknown;
    assert_eq!(broken(&history), NONE);
}

#[test]
fn a_receive_may_be_empty_only_if_no_message_is_available() {
    let first = received(1, 1, 1_000, None);
    let delete = deleted(&first, 1_100);
    let mut history = history(vec![sent(1, 0, None)], vec![first], vec![delete]);
    let nothing = EmptyReceive {
        queue: 0,
        interval: interval(100),
    };
    history.empty_receives.push(nothing);
    assert_eq!(broken(&history), [Rule::Hidden]);
    history.empty_receives[0].interval = interval(5);
    assert_eq!(broken(&history), NONE);
    // A long poll must find a message that arrives while it is waiting.
    history.empty_receives[0].interval.ended_ms = 800;
    assert_eq!(broken(&history), [Rule::Hidden]);
    let unknown = ReceiveUnknown {
        queue: 0,
        interval: interval(50),
    };
    history.unknown_receives.push(unknown);
    assert_eq!(broken(&history), NONE);
}

#[test]
fn counts_must_match_the_history() {
    let first = received(1, 1, 1_000, None);
    let delete = deleted(&first, 1_100);
    let mut history = history(vec![sent(1, 100, None)], vec![first], vec![delete]);
    let allowed = |history: &mut History, at_ms| {
        let allows = |messages| {
            let interval = interval(at_ms);
            history.counts = vec![Counted {
                queue: 0,
                messages,
                interval,
            }];
            broken(history) == NONE
        };
        [0, 1, 2].map(allows)
    };
    assert_eq!(allowed(&mut history, 50), [true, false, false]);
    assert_eq!(allowed(&mut history, 105), [true, true, false]);
    assert_eq!(allowed(&mut history, 200), [false, true, false]);
    assert_eq!(allowed(&mut history, 1_095), [true, true, false]);
    assert_eq!(allowed(&mut history, 1_200), [true, false, false]);
}

#[test]
fn only_a_restart_explains_a_dead_letter_that_no_client_received() {
    let other = received(2, 1, 1_000, None);
    let mut dead = received(1, 2, 9_000, None);
    dead.queue = 7;
    let deletes = vec![deleted(&other, 1_100), deleted(&dead, 9_100)];
    let sends = vec![sent(1, 0, None), sent(2, 0, None)];
    let mut history = history(sends, vec![other, dead], deletes);
    history.redrive_sources = [(0, 1)].into();
    history.empty_receives.push(EmptyReceive {
        queue: 0,
        interval: interval(5_000),
    });
    history.counts.push(Counted {
        queue: 0,
        messages: 0,
        interval: interval(5_000),
    });
    let both = [Rule::Hidden, Rule::Miscounted];
    history.outages = vec![interval(1_000)];
    assert_eq!(broken(&history), [Rule::Unseen, both[0], both[1]]);
    history.restarts_ms = vec![6_000];
    assert_eq!(broken(&history), both);
    history.restarts_ms = vec![2_000];
    assert_eq!(broken(&history), NONE);
    // A message that its own queue delivers later was there all along, unless it was redriven.
    history.receives[1].queue = 0;
    assert_eq!(broken(&history), both);
    history.receives[1].id = id(3);
    let options = OracleOptions {
        redriven_queue: Some(0),
        ..OPTIONS
    };
    assert!(check(&history, &options).is_empty());
}

#[test]
fn a_dead_letter_must_have_had_all_of_its_deliveries() {
    let (first, mut dead) = (received(1, 1, 1_100, None), received(1, 2, 9_000, None));
    dead.queue = 7;
    let deletes = vec![deleted(&dead, 9_100)];
    let mut history = history(vec![sent(1, 1_000, None)], vec![first, dead], deletes);
    history.redrive_sources = [(0, 2)].into();
    history.restarts_ms = vec![500, 9_500];
    history.unknown_receives.push(ReceiveUnknown {
        queue: 0,
        interval: interval(4_000),
    });
    assert_eq!(broken(&history), [Rule::Unseen]);
    history.receives.push(received(1, 3, 4_000, None));
    assert_eq!(broken(&history), NONE);
}

#[test]
fn a_dead_letter_is_checked_as_the_same_message() {
    let group = Some("a");
    let (first, mut dead) = (received(1, 1, 100, group), received(1, 2, 2_500, group));
    (dead.queue, dead.sequence) = (7, Some(99));
    let next = received(2, 3, 2_200, group);
    let deletes = vec![deleted(&dead, 2_600), deleted(&next, 2_300)];
    let sends = vec![sent(1, 0, group), sent(2, 50, group)];
    let mut history = history(sends, vec![first, next, dead], deletes);
    history.redrive_sources = [(0, 1)].into();
    assert_eq!(broken(&history), NONE);
    // It's a violation to dead-letter a message while it is still in flight.
    history.receives[2].interval = interval(1_000);
    assert_eq!(broken(&history), [Rule::Early]);
    // It's also a violation if the message is still in the source queue after being dead-lettered.
    history.receives[2].interval = interval(2_500);
    history.receives.push(received(1, 4, 5_000, group));
    assert_eq!(broken(&history), [Rule::Returned]);
    // Once the message has been dead-lettered, a delete that uses a receipt handle from the source
    // queue has no effect.
    history.receives.pop();
    let late = deleted(&history.receives[0], 2_450);
    history.changes.push(late);
    assert_eq!(broken(&history), NONE);
    history.redrive_sources.clear();
    assert_eq!(broken(&history), [Rule::Returned]);
}

/// The time at which the restored cluster starts.
const RESTORED_MS: u64 = 100_000;

/// Returns the rules that a history violates if it restores a backup from 1,000 to 1,100 ms, and
/// message 2 is the successor of message 1.
fn broken_after_restore(history: &History) -> Vec<Rule> {
    let restore = Restore {
        backup: Interval {
            began_ms: 1_000,
            ended_ms: 1_100,
        },
        start_ms: RESTORED_MS,
        gap_ms: 0,
        expiring: 9,
        successors: vec![(Tag(1), Tag(2))],
    };
    let violations = restore.check(history, &OPTIONS);
    let mut rules = Vec::from_iter(violations.iter().map(|it| it.rule));
    rules.dedup();
    rules
}

fn consume(history: &mut History, tag: u64, at_ms: u64) {
    let delivery = received(tag, at_ms, at_ms, None);
    history.changes.push(deleted(&delivery, at_ms + 10));
    history.receives.push(delivery);
}

#[test]
fn a_restore_has_the_sends_before_its_backup_and_not_those_after_it() {
    for (sent_ms, if_missing, if_present) in [
        (900, &[Rule::Lost][..], &NONE[..]),
        (1_050, &NONE, &NONE),
        (1_200, &NONE, &[Rule::Invented]),
    ] {
        let mut history = history(vec![sent(5, sent_ms, None)], vec![], vec![]);
        assert_eq!(broken_after_restore(&history), if_missing);
        consume(&mut history, 5, RESTORED_MS);
        assert_eq!(broken_after_restore(&history), if_present);
    }
}

#[test]
fn a_restore_has_the_deletes_before_its_backup_and_not_those_after_it() {
    for (deleted_ms, if_missing, if_present) in [
        (900, &NONE[..], &[Rule::Returned][..]),
        (1_050, &NONE, &NONE),
        (1_200, &[Rule::Lost], &NONE),
    ] {
        let mut history = history(vec![sent(5, 0, None)], vec![], vec![]);
        consume(&mut history, 5, deleted_ms);
        assert_eq!(broken_after_restore(&history), if_missing);
        consume(&mut history, 5, RESTORED_MS);
        assert_eq!(broken_after_restore(&history), if_present);
    }
}

#[test]
fn a_restore_has_all_copies_of_a_publish_or_none() {
    for (published_ms, consumed_ms, expected) in [
        (900, 1_050, &[Rule::Lost][..]),
        (1_020, 1_050, &NONE),
        (1_020, RESTORED_MS, &[Rule::Lost]),
    ] {
        let publish = sent(5, published_ms, None);
        let copies = [0, 1].map(|queue| Sent {
            queue,
            outcome: publish.outcome.clone().unconfirmed(),
            ..publish.clone()
        });
        let mut history = history(copies.to_vec(), vec![], vec![]);
        history.publishes.push(Published {
            tag: publish.tag,
            queues: vec![0, 1],
            interval: publish.interval,
            outcome: publish.outcome,
        });
        consume(&mut history, 5, consumed_ms);
        assert_eq!(broken_after_restore(&history), expected);
    }
}

#[test]
fn a_backup_is_of_a_single_instant() {
    let sends = vec![sent(5, 1_020, None), sent(6, 1_050, None)];
    let mut later_only = history(sends, vec![], vec![]);
    consume(&mut later_only, 6, RESTORED_MS);
    assert_eq!(broken_after_restore(&later_only), [Rule::Lost]);

    let mut passed = history(vec![sent(1, 0, None), sent(2, 1_020, None)], vec![], vec![]);
    consume(&mut passed, 1, 1_030);
    assert_eq!(broken_after_restore(&passed), [Rule::Lost]);
    consume(&mut passed, 2, RESTORED_MS);
    assert_eq!(broken_after_restore(&passed), NONE);
}

#[test]
fn a_restore_keeps_visibility_timeouts_and_ages() {
    let mut history = history(vec![sent(5, 0, None)], vec![], vec![]);
    consume(&mut history, 5, RESTORED_MS);
    let mut aged = history.clone();
    aged.receives[0].sent_at = Timestamp(EPOCH_MS - 86_400_000);
    assert_eq!(broken_after_restore(&aged), [Rule::Aged]);

    let (held, hour) = (
        received(5, 1, 100, None),
        Change::VisibilityTimeout { ms: 3_600_000 },
    );
    history
        .changes
        .push(changed(&held, 200, hour, ChangeOutcome::Done));
    history.receives.push(held);
    assert_eq!(broken_after_restore(&history), [Rule::Early]);
}
