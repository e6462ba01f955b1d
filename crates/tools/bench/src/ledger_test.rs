#![allow(clippy::unwrap_used)]

use super::*;

const SIZE: usize = 64;
const VISIBILITY: Duration = Duration::from_secs(30);

fn ledger(is_fifo: bool) -> Ledger {
    Ledger::new(LedgerOptions {
        own_run: Some(1),
        sends_only: false,
        is_fifo,
        size: SIZE,
        visibility_timeout: VISIBILITY,
    })
}

fn tag(run: u32, number: u64) -> Tag {
    Tag {
        run,
        group: number % 2,
        number,
        due_us: 0,
    }
}

fn body(tag: Tag) -> Vec<u8> {
    tag.body(SIZE)
}

/// Receives a message and deletes it immediately.
fn consume(ledger: &mut Ledger, number: u64) {
    let now = Instant::now();
    let tag = ledger.receive(&body(tag(1, number)), now, now);
    assert!(tag.is_some());
    ledger.delete(tag, now);
}

fn sent(is_fifo: bool, messages: u64) -> Ledger {
    let mut ledger = ledger(is_fifo);
    (0..messages).for_each(|number| ledger.acknowledge(&tag(1, number)));
    ledger
}

#[test]
fn a_clean_run_has_nothing_to_report() {
    let mut ledger = sent(true, 1_000);
    (0..1_000).for_each(|number| consume(&mut ledger, number));
    let wrong = (
        ledger.duplicates,
        ledger.disordered,
        ledger.damaged,
        ledger.foreign,
    );
    assert_eq!((ledger.lost(None), wrong), (0, (0, 0, 0, 0)));
    assert_eq!((ledger.outstanding_count, ledger.in_flight.len()), (0, 0));
}

#[test]
fn lost_messages_are_counted_and_stay_outstanding() {
    let mut ledger = sent(false, 200);
    (0..200)
        .filter(|number| ![0, 70].contains(number))
        .for_each(|number| consume(&mut ledger, number));
    assert_eq!((ledger.lost(None), ledger.outstanding_count), (2, 2));
    assert_eq!(ledger.lost(Some(300)), 102);
}

#[test]
fn a_message_received_after_its_delete_is_a_duplicate() {
    let mut ledger = sent(true, 200);
    (0..200).for_each(|number| consume(&mut ledger, number));
    consume(&mut ledger, 0);
    consume(&mut ledger, 199);
    assert_eq!((ledger.duplicates, ledger.disordered), (2, 0));
}

#[test]
fn redelivery_is_legitimate_only_after_the_visibility_timeout() {
    let mut ledger = sent(false, 2);
    let start = Instant::now();
    let later = |seconds| start + Duration::from_secs(seconds);
    for number in [0, 1] {
        ledger.receive(&body(tag(1, number)), start, start);
    }
    ledger.receive(&body(tag(1, 0)), later(29), later(29));
    assert_eq!((ledger.duplicates, ledger.redelivered), (1, 0));
    ledger.receive(&body(tag(1, 1)), later(30), later(30));
    assert_eq!((ledger.duplicates, ledger.redelivered), (1, 1));
}

#[test]
fn a_retried_send_may_be_duplicated_in_a_standard_queue() {
    for (is_fifo, expected) in [(false, (0, 1)), (true, (1, 0))] {
        let mut ledger = ledger(is_fifo);
        ledger.resend(&tag(1, 0));
        ledger.acknowledge(&tag(1, 0));
        consume(&mut ledger, 0);
        consume(&mut ledger, 0);
        assert_eq!((ledger.duplicates, ledger.resent_duplicates), expected);
    }
}

#[test]
fn order_is_checked_within_each_group() {
    let mut ledger = sent(true, 6);
    [1, 0, 4, 2, 3, 5]
        .into_iter()
        .for_each(|number| consume(&mut ledger, number));
    assert_eq!(ledger.disordered, 1, "message 2 arrived after message 4");
    let mut ledger = sent(false, 6);
    [4, 2]
        .into_iter()
        .for_each(|number| consume(&mut ledger, number));
    assert_eq!(
        ledger.disordered, 0,
        "a standard queue does not guarantee order"
    );
}

#[test]
fn corrupted_and_foreign_messages_are_counted_separately() {
    let mut ledger = sent(false, 2);
    let now = Instant::now();
    let mut broken = body(tag(1, 0));
    broken[SIZE - 1] = b'y';
    assert!(ledger.receive(&broken, now, now).is_some());
    assert!(
        ledger
            .receive(&body(tag(1, 1))[..SIZE - 1], now, now)
            .is_some()
    );
    assert!(ledger.receive(&body(tag(2, 0)), now, now).is_none());
    assert!(ledger.receive(b"hello", now, now).is_none());
    assert_eq!((ledger.damaged, ledger.foreign), (2, 2));
}

#[test]
fn a_message_may_arrive_before_its_send_is_acknowledged() {
    let mut ledger = ledger(true);
    consume(&mut ledger, 0);
    ledger.acknowledge(&tag(1, 0));
    assert_eq!((ledger.outstanding_count, ledger.lost(None)), (0, 0));
}

#[test]
fn a_drain_tracks_a_limited_number_of_runs() {
    let mut ledger = ledger(true);
    ledger.options.own_run = None;
    let now = Instant::now();
    for run in 0..20 {
        for number in [0, 2, 4, 0] {
            ledger.receive(&body(tag(run, number)), now, now);
        }
    }
    assert_eq!((ledger.received_count, ledger.duplicates), (48, 16));
    assert_eq!((ledger.foreign, ledger.disordered), (16, 0));
}

#[test]
fn a_delayed_response_may_arrive_after_the_redelivery_was_deleted() {
    let mut ledger = sent(true, 1);
    let (start, body) = (Instant::now(), body(tag(1, 0)));
    let at = |seconds| start + Duration::from_secs(seconds);
    let tag = ledger.receive(&body, at(31), at(31));
    ledger.delete(tag, at(32));
    ledger.receive(&body, at(0), at(33));
    assert_eq!((ledger.duplicates, ledger.redelivered), (0, 1));
    ledger.receive(&body, at(34), at(34));
    assert_eq!((ledger.duplicates, ledger.redelivered), (1, 1));
}

#[test]
fn a_late_delete_may_overlap_with_a_redelivery() {
    for (deleted_at, called_at, duplicates) in [(32, 31, 0), (32, 33, 1), (10, 9, 1)] {
        let mut ledger = sent(false, 1);
        let (start, body) = (Instant::now(), body(tag(1, 0)));
        let at = |seconds| start + Duration::from_secs(seconds);
        let tag = ledger.receive(&body, at(0), at(0));
        ledger.delete(tag, at(deleted_at));
        ledger.receive(&body, at(called_at), at(34));
        assert_eq!(ledger.duplicates, duplicates, "{deleted_at} {called_at}");
    }
}
