#![allow(clippy::unwrap_used)]
use futures::FutureExt;
use squorum_proto::queue::Receive;
use tokio::sync::mpsc;

use super::*;

const PARTITION: PartitionId = PartitionId {
    queue: QueueId(1),
    index: 0,
};

fn visible(readiness: &ReadinessIndex, deliverable: u64) {
    let status = PartitionStatus {
        visible: deliverable,
        deliverable,
        ..PartitionStatus::default()
    };
    readiness.update(vec![(PARTITION, Some(status))], false);
}

fn waiter(readiness: &ReadinessIndex) -> mpsc::Receiver<Wakeup> {
    let (wakeups, receiver) = mpsc::channel(1);
    let receive = Some(Arc::new(Receive {
        version: 1,
        messages_max: 2,
        ..Receive::default()
    }));
    readiness.wait(PARTITION, Waiter { wakeups, receive });
    receiver
}

#[test]
fn a_send_claims_the_oldest_waiters_that_can_take_its_messages() {
    let readiness = ReadinessIndex::default();
    drop(waiter(&readiness));
    let mut waiters = [(); 3].map(|()| waiter(&readiness));
    assert!(readiness.claim_waiters(PARTITION, 2, 3).is_empty());
    let claimed = readiness.claim_waiters(PARTITION, 1, 3);
    assert_eq!(claimed.len(), 2);
    assert_eq!(claimed[0].0.partition, Some(PARTITION.into()));
    let woken = waiters
        .each_mut()
        .map(|it| matches!(it.try_recv(), Ok(Wakeup::HandOff(..))));
    assert_eq!(woken, [true, true, false]);
    visible(&readiness, 1);
    assert!(matches!(waiters[2].try_recv(), Ok(Wakeup::Permit(_))));
}

#[test]
fn wakes_one_waiter_per_message_in_fifo_order() {
    let readiness = ReadinessIndex::default();
    let (mut first, mut second, mut third) =
        (waiter(&readiness), waiter(&readiness), waiter(&readiness));
    visible(&readiness, 2);
    let permits = (first.try_recv().unwrap(), second.try_recv().unwrap());
    assert!(third.try_recv().is_err());
    visible(&readiness, 0);
    drop(permits);
    assert!(third.try_recv().is_err());
    visible(&readiness, 1);
    assert!(third.try_recv().is_ok());
}

#[test]
fn a_cancelled_waiter_passes_its_permit_to_the_next() {
    let readiness = ReadinessIndex::default();
    let (first, second) = (waiter(&readiness), waiter(&readiness));
    let mut third = waiter(&readiness);
    drop(first);
    visible(&readiness, 1);
    // The permit has now gone to the second waiter. Cancel that waiter before it can use the
    // permit.
    drop(second);
    assert!(third.try_recv().is_ok());
}

#[test]
fn new_receives_do_not_overtake_waiters() {
    let readiness = ReadinessIndex::default();
    let mut first = waiter(&readiness);
    visible(&readiness, 1);
    assert!(readiness.try_acquire(PARTITION, Timestamp(0)).is_none());
    drop(first.try_recv().unwrap());
    assert!(readiness.try_acquire(PARTITION, Timestamp(0)).is_some());
}

#[test]
fn only_an_earlier_time_wakes_the_ticker() {
    let readiness = ReadinessIndex::default();
    let wakes = |due_ms: Option<u64>| {
        let status = PartitionStatus {
            next_due: due_ms.map(Timestamp),
            ..PartitionStatus::default()
        };
        readiness.update(vec![(PARTITION, Some(status))], false);
        readiness.due_changed().now_or_never().is_some()
    };
    assert!(wakes(Some(20)));
    assert!(!wakes(Some(20)));
    assert!(!wakes(Some(30)));
    assert!(wakes(Some(10)));
    assert!(!wakes(None));
    assert!(wakes(Some(40)));
}

#[test]
fn partitions_missing_from_a_snapshot_become_empty() {
    let readiness = ReadinessIndex::default();
    visible(&readiness, 3);
    let other = PartitionId {
        index: 1,
        ..PARTITION
    };
    let from_snapshot = PartitionStatus {
        visible: 2,
        ..PartitionStatus::default()
    };
    readiness.replace(vec![(other, from_snapshot)], false);
    assert_eq!(readiness.status(PARTITION), PartitionStatus::default());
    assert_eq!(readiness.status(other), from_snapshot);
    assert_eq!(readiness.totals().visible, 2);
    readiness.replace(vec![(other, from_snapshot)], false);
    assert_eq!(readiness.status(other), from_snapshot);
}

#[test]
fn totals_cover_all_partitions() {
    let readiness = ReadinessIndex::default();
    let count = 2 * WALK_STEP as u64 + 1;
    for number in 0..count {
        let partition = PartitionId {
            queue: QueueId(number),
            index: 0,
        };
        let status = PartitionStatus {
            visible: 3,
            delayed: u64::from(number == 7),
            oldest_sent_at: Some(Timestamp(10_000 - number)),
            noisy_tenants: u64::from(number == 8),
            ..PartitionStatus::default()
        };
        readiness.update(vec![(partition, Some(status))], false);
    }
    // A partition that has a waiter but no messages must not be counted.
    let _waiter = waiter(&readiness);
    visible(&readiness, 0);
    let expected = ReadinessTotals {
        visible: 3 * (count - 1),
        in_flight: 0,
        delayed: 1,
        partitions: count - 1,
        oldest_sent_at: Some(Timestamp(10_000 - (count - 1))),
        noisy_tenants: 1,
    };
    assert_eq!(readiness.totals(), expected);
    let most = PartitionId {
        queue: QueueId(7),
        index: 0,
    };
    assert_eq!(readiness.largest(1), [most]);
    assert_eq!(readiness.largest(usize::MAX).len() as u64, count);
}

#[test]
fn idle_partitions_are_removed() {
    let readiness = ReadinessIndex::default();
    drop(waiter(&readiness));
    readiness.remove_closed_waiters(PARTITION);
    visible(&readiness, 1);
    visible(&readiness, 0);
    assert!(readiness.shared.inner.lock().partitions.is_empty());
}
