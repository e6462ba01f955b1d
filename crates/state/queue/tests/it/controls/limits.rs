//! The limits, which the ledger divides among the partitions.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_types::Random;
use squorum_types::controls::Control;

use super::{PARTITIONS, Queue, TIMEOUT_MS};
use crate::size;

/// Receives from every partition and deletes the messages. Returns the number from each partition.
fn consume(queue: &mut Queue) -> [usize; PARTITIONS as usize] {
    queue.exchange();
    std::array::from_fn(|index| {
        let deliveries = queue.receive(index as u16, 10);
        queue.delete(index as u16, deliveries.clone());
        deliveries.len()
    })
}

#[test]
fn a_limited_queue_offers_only_its_credit_and_wakes_up_for_the_next_token() {
    let mut queue = Queue::new(false);
    queue.send(0, 10);
    queue.set(Control::MaxRate, "2/s burst=3");
    assert_eq!(queue.receive(0, 10), [], "two partitions have not reported");
    queue.exchange();
    assert_eq!(queue.after(0, 0).deliverable, 3);
    assert_eq!(queue.receive(0, 10).len(), 3);
    let status = queue.after(0, 0);
    assert_eq!(status.deliverable, 0);
    assert_eq!(status.next_due.unwrap().0, queue.shard.now_ms + 500);
    assert_eq!(queue.after(499, 0).deliverable, 0);
    assert_eq!(queue.after(1, 0).deliverable, 1);
    assert_eq!(queue.after(20_000, 0).deliverable, 3);
}

#[test]
fn old_backlogs_get_equal_turns() {
    let mut queue = Queue::new(false);
    for index in 0..PARTITIONS {
        queue.send(index, 50);
    }
    queue.set(Control::MaxRate, "1/s");
    let mut totals = [0; PARTITIONS as usize];
    for _ in 0..30 {
        let counts = consume(&mut queue);
        totals = std::array::from_fn(|index| totals[index] + counts[index]);
        queue.exchange();
        queue.after(1_000, 0);
    }
    assert_eq!(totals, [10; PARTITIONS as usize]);
}

#[test]
fn neither_a_new_limit_nor_a_purge_refills_the_bucket() {
    let mut queue = Queue::new(false);
    queue.send(0, 10);
    queue.set(Control::MaxRate, "1/m burst=5");
    assert_eq!(consume(&mut queue), [5, 0, 0]);
    queue.set(Control::MaxInFlight, "100");
    assert_eq!(consume(&mut queue), [0, 0, 0]);
    queue.run(Operation::Purge(proto::Purge {
        queue: 1,
        purge_id: 1,
    }));
    queue.send(0, 10);
    assert_eq!(consume(&mut queue), [0, 0, 0]);
    queue.after(60_000, 0);
    assert_eq!(consume(&mut queue), [1, 0, 0]);
}

#[test]
fn a_late_heartbeat_does_not_exceed_the_limit() {
    let mut queue = Queue::new(false);
    queue.send(0, 2);
    queue.set(Control::MaxInFlight, "2");
    queue.exchange();
    let late = queue.receive(0, 2)[1];
    queue.set(Control::MaxInFlight, "1");
    queue.exchange();
    queue.after(TIMEOUT_MS, 0);
    assert_ne!(queue.receive(0, 10)[0].seq, late.seq);
    queue.hide(late, 60_000);
    let status = queue.after(0, 0);
    assert_eq!((status.in_flight, status.delayed), (1, 1));
    queue.hide(late, 0);
    assert_eq!(queue.after(0, 0).visible, 1);
}

#[test]
fn failing_messages_leave_their_places_to_others() {
    let mut queue = Queue::new(false);
    queue.send(0, 10);
    queue.set(Control::RetryDelay, "min=1m");
    queue.set(Control::MaxInFlight, "5");
    queue.exchange();
    for delivery in queue.receive(0, 10) {
        queue.hide(delivery, 0);
    }
    assert_eq!(queue.receive(0, 10).len(), 5);
}

#[test]
fn one_partition_can_use_all_of_the_space() {
    for (index, limit) in [(0, 2), (2, 2), (0, 30), (1, 30)] {
        let mut queue = Queue::new(true);
        queue.set(Control::MaxMessages, &limit.to_string());
        let mut accepted = 0;
        for _ in 0..10 {
            queue.exchange();
            accepted += queue.send(index, 10);
        }
        assert_eq!(accepted, limit, "partition {index}");
    }
}

#[test]
fn a_full_queue_accepts_a_duplicate() {
    let mut queue = Queue::new(true);
    queue.set(Control::MaxMessages, "1");
    queue.exchange();
    assert_eq!(queue.send(0, 2), 1);
    assert_eq!(queue.send_all(0, vec![Queue::message(0)]), 1);
    assert_eq!(queue.after(0, 0).messages(), 1);
}

#[test]
fn the_limits_hold_if_notices_are_lost_repeated_and_reordered() {
    for seed in 0..size(20, 2_000) as u64 {
        let (mut queue, mut random) = (Queue::new(seed % 2 == 1), Random::new(seed));
        queue.set(Control::MaxRate, "20/s burst=4");
        queue.set(Control::MaxInFlight, "6");
        queue.set(Control::MaxMessages, "25");
        let (mut notices, mut held, mut times) = (Vec::new(), Vec::new(), Vec::new());
        let mut stored = 0;
        for _ in 0..1_000 {
            let index = random.below(PARTITIONS.into()) as u16;
            match random.below(6) {
                0 => stored += queue.send(index, 1 + random.below(5) as usize),
                1 => {
                    let deliveries = queue.receive(index, 1 + random.below(10) as u32);
                    times.extend(deliveries.iter().map(|_| queue.shard.now_ms));
                    held.extend(deliveries.into_iter().map(|it| (index, it)));
                }
                2 if !held.is_empty() => {
                    let (index, delivery) = held.remove(0);
                    queue.delete(index, vec![delivery]);
                    stored -= 1;
                }
                3 => notices.extend(queue.notices(index)),
                _ if !notices.is_empty() => {
                    let age = random.below(notices.len().min(4) as u64) as usize;
                    queue.run(notices[notices.len() - 1 - age].clone());
                }
                _ => {}
            }
            queue.shard.now_ms += random.below(10);
            assert!(held.len() <= 6 && stored <= 25, "seed {seed}");
        }
        assert!(times.len() >= 5, "seed {seed}");
        for (first, start_ms) in times.iter().enumerate() {
            for (count, end_ms) in (1..).zip(&times[first..]) {
                assert!(count <= 4 + (end_ms - start_ms) / 50, "seed {seed}");
            }
        }
        for (index, delivery) in held {
            queue.delete(index, vec![delivery]);
            stored -= 1;
        }
        for _ in 0..30 {
            queue.after(1_000, 0);
            stored -= consume(&mut queue).iter().sum::<usize>();
        }
        assert_eq!(stored, 0, "seed {seed}");
    }
}
