//! The retry delay and the pause.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::{read_status, read_wall_clock_statuses};
use squorum_types::Timestamp;
use squorum_types::controls::Control;

use super::{Queue, TIMEOUT_MS, id, target};
use crate::replica::SHARD;

/// Returns the time until the first partition's next timer.
fn wait_ms(queue: &mut Queue) -> u64 {
    queue.after(0, 0).next_due.unwrap().0 - queue.shard.now_ms
}

#[test]
fn the_delay_grows_after_a_return_or_a_timeout_and_ends_at_the_maximum() {
    for fifo in [false, true] {
        let mut queue = Queue::new(fifo);
        queue.set(Control::RetryDelay, "min=1s max=10s factor=3");
        queue.send(0, 1);
        for (round, least_ms) in [1_000, 3_000, 9_000, 10_000].into_iter().enumerate() {
            let delivery = queue.receive(0, 1)[0];
            match round % 2 {
                0 => queue.hide(delivery, 0),
                _ => assert_eq!(queue.after(TIMEOUT_MS - 1, 0).in_flight, 1),
            }
            let status = queue.after(round as u64 % 2, 0);
            assert_eq!((status.in_flight, status.delayed), (0, 1));
            let waited_ms = wait_ms(&mut queue);
            assert!((least_ms..=(least_ms * 6 / 5).min(10_000)).contains(&waited_ms));
            assert_eq!(queue.after(waited_ms - 1, 0).deliverable, 0);
            assert_eq!(queue.after(1, 0).deliverable, 1);
        }
    }
}

#[test]
fn a_waiting_message_locks_its_group() {
    let mut queue = Queue::new(true);
    queue.set(Control::RetryDelay, "min=5s max=5s");
    queue.send(0, 2);
    let first = queue.receive(0, 1)[0];
    queue.hide(first, 0);
    assert_eq!(queue.receive(0, 10), []);
    queue.after(5_000, 0);
    assert_eq!(queue.receive(0, 10)[0].seq, first.seq);
}

#[test]
fn a_repeated_return_does_not_end_or_restart_the_delay() {
    for fifo in [false, true] {
        let mut queue = Queue::new(fifo);
        queue.set(Control::RetryDelay, "min=5s max=5s");
        queue.send(0, 1);
        let delivery = queue.receive(0, 1)[0];
        queue.hide(delivery, 0);
        queue.after(1_000, 0);
        queue.hide(delivery, 0);
        queue.hide(delivery, 1_000);
        assert_eq!(wait_ms(&mut queue), 4_000);
    }
}

#[test]
fn undone_receives_releases_and_last_attempts_do_not_wait() {
    let mut queue = Queue::new(false);
    queue.set(Control::RetryDelay, "min=1h");
    queue.dead_letter_after(3);
    queue.send(0, 1);
    let receive_number = queue.shard.next_number();
    let receive = Operation::Receive(proto::Receive {
        partition: Some(id(0).into()),
        version: queue.version,
        messages_max: 1,
        visibility_timeout_ms: TIMEOUT_MS,
        ..Default::default()
    });
    let release = Operation::Release(proto::Release { receive_number });
    queue.shard.run_together(vec![receive, release]);
    let first = queue.receive(0, 1)[0];
    queue.act(proto::MessageAction::Release, first.seq);
    let second = queue.receive(0, 1)[0];
    queue.hide(second, 0);
    assert_eq!(queue.receive(0, 1), []);
    queue.act(proto::MessageAction::Release, first.seq);
    let last = queue.receive(0, 1)[0];
    queue.hide(last, 0);
    assert_eq!(queue.after(0, 0).visible, 1);
}

#[test]
fn a_paused_queue_offers_nothing_and_wakes_up_at_the_end_of_the_pause() {
    let mut queue = Queue::new(false);
    let end = Timestamp(queue.shard.now_ms + 60_000);
    queue.set(Control::Paused, &end.iso_8601());
    assert_eq!(queue.send(0, 2), 2);
    assert_eq!(queue.receive(0, 10), []);
    let status = queue.after(0, 0);
    assert_eq!((status.deliverable, status.next_due), (0, Some(end)));
    let store = &queue.shard.replica.store;
    let stored = read_status(store, SHARD, id(0)).unwrap().unwrap();
    assert_eq!(stored.deliverable, 0);
    assert_eq!(read_wall_clock_statuses(store, SHARD).unwrap().len(), 1);

    queue.shard.wall_ahead_ms = 50_000;
    assert_eq!(wait_ms(&mut queue), 10_000);
    assert_eq!(queue.after(10_000, 0).deliverable, 2);
}

#[test]
fn a_pause_does_not_stop_a_move_task() {
    for fifo in [false, true] {
        let mut queue = Queue::new(fifo);
        queue.set(Control::Paused, "true");
        queue.set(Control::MaxRate, "1/h");
        queue.send(0, 3);
        let moved = queue.run(Operation::MoveMessages(proto::MoveMessages {
            task: 1,
            partition: Some(id(0).into()),
            count: 10,
            routes: vec![proto::MoveRoute {
                origin: 0,
                target: target(2, 1),
            }],
            destinations: Vec::new(),
        }));
        assert!(matches!(moved, Kind::Progress(it) if it.in_transfer == 3));
    }
}
