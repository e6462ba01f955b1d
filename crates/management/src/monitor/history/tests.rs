#![allow(clippy::unwrap_used)]

use std::sync::Arc;

use super::*;
use crate::monitor::QueueMessages;
use squorum_node::testing::queue as info;
use squorum_node::traffic::QueueTraffic;

/// The first slot of a minute.
const START: u64 = 600_000;

fn queue(id: u64, visible: u64, sent_last_minute: u64) -> QueueOverview {
    let mut traffic = QueueTraffic::default();
    traffic.sent.messages_last_minute = sent_last_minute;
    QueueOverview {
        queue: Arc::new(info(id, "jobs")),
        messages: QueueMessages {
            visible,
            ..QueueMessages::default()
        },
        traffic,
        is_dead_letter_queue: false,
        problems: Vec::new(),
        inactive_tags: Default::default(),
    }
}

/// Records a slot in which `sent` messages were sent to each queue.
fn record(history: &mut History, slot: u64, queues: &[QueueOverview], sent: u64) {
    let flows = queues
        .iter()
        .map(|it| (it.queue.id, [sent, 0, 0]))
        .collect();
    history.record(Timestamp((START + slot) * FINE_STEP_MS), queues, &flows);
}

fn copy_of(history: &History) -> History {
    let mut page = history.page(None);
    let mut copy = History::from_first_page(&page).unwrap();
    for _ in 0..PAGES_MAX {
        copy.add_page(&page);
        page = history.page(page.queues.last().map(|last| QueueId(last.queue)));
    }
    copy
}

/// Returns the step of a queue's series, and its visible and sent messages.
fn values(history: &History, queue: Option<u64>) -> (u64, Vec<Option<(u32, u32)>>) {
    let series = history.series(queue.map(QueueId));
    let samples = series
        .samples
        .iter()
        .map(|it| it.map(|it| (it.visible, it.sent)));
    (series.step_seconds, samples.collect())
}

#[test]
fn missed_samples_are_gaps_and_do_not_cause_a_spike() {
    let mut history = History::default();
    record(&mut history, 0, &[], 0);
    record(&mut history, 1, &[queue(1, 5, 0), queue(2, 1, 0)], 10);
    record(&mut history, 4, &[queue(1, 7, 0), queue(2, 1, 0)], 30);
    let expected = vec![Some((0, 0)), Some((5, 10)), None, None, Some((7, 10))];
    assert_eq!(values(&history, Some(1)), (10, expected));
    assert_eq!(values(&history, None).1[4], Some((8, 20)));
    assert_eq!(values(&history, Some(3)).1[4], Some((0, 0)));
}

#[test]
fn a_quiet_queue_has_coarse_samples_until_it_becomes_busy() {
    let mut history = History::default();
    let mut queues = Vec::from_iter((1..=300).map(|id| queue(id, 4, 1_000 - id)));
    for slot in 0..8 {
        record(&mut history, slot, &queues, 2);
    }
    // The second minute is incomplete, but shows the same rate.
    assert_eq!(values(&history, Some(300)), (60, vec![Some((4, 12)); 2]));
    queues[299] = queue(300, 9, 5_000);
    record(&mut history, 8, &queues, 2);
    let (step, samples) = values(&history, Some(300));
    assert_eq!(
        (step, samples[0], samples[8]),
        (10, Some((4, 2)), Some((9, 2)))
    );
    assert_eq!(history.fine.len(), FINE_QUEUES_MAX);
}

#[test]
fn an_idle_queue_takes_no_memory_after_an_hour() {
    let mut history = History::default();
    record(&mut history, 0, &[queue(1, 5, 0)], 5);
    for slot in 1..370 {
        record(&mut history, slot, &[queue(1, 0, 0)], 0);
    }
    assert_eq!((history.coarse.len(), history.fine.len()), (0, 0));
    assert_eq!(values(&history, Some(1)), (10, vec![Some((0, 0)); SLOTS]));
}

#[test]
fn the_history_starts_again_if_the_clock_is_set_back() {
    let mut history = History::default();
    record(&mut history, 500, &[queue(1, 5, 0)], 1);
    record(&mut history, 0, &[queue(1, 6, 0)], 1);
    assert_eq!(values(&history, Some(1)), (10, vec![Some((6, 1))]));
}

#[test]
fn the_largest_history_fits_in_24_mib_and_can_be_copied() {
    let mut history = History::default();
    let queues = Vec::from_iter((0..QUEUES_MAX as u64 + 5).map(|id| queue(id, id + 1, id)));
    record(&mut history, 0, &queues, 1);
    record(&mut history, 7, &queues, 1);
    let samples = history.coarse.len() * MINUTES + (history.fine.len() + 1) * SLOTS;
    assert!(samples * size_of::<Sample>() + history.coarse.len() * 100 < 24 << 20);

    let mut copy = copy_of(&history);
    copy.copied_slot = None;
    assert!(copy == history);
}

#[test]
fn traffic_that_a_copied_history_includes_is_not_counted_again() {
    let mut original = History::default();
    record(&mut original, 0, &[], 0);
    record(&mut original, 1, &[queue(1, 6, 0)], 6);
    let mut copy = copy_of(&original);
    record(&mut copy, 1, &[queue(1, 6, 0)], 6);
    record(&mut copy, 2, &[queue(1, 7, 0)], 1);
    let expected = (10, vec![Some((0, 0)), Some((6, 6)), Some((7, 1))]);
    assert_eq!(values(&copy, Some(1)), expected);
    assert_eq!(values(&copy, None), expected);
}

#[test]
fn a_series_with_a_gap_reaches_another_node_unchanged() {
    let sample = |visible| {
        Some(Sample {
            visible,
            deleted: 3,
            ..Sample::default()
        })
    };
    let series = Series {
        start: Timestamp(50_000),
        step_seconds: 10,
        samples: vec![sample(1), None, sample(2)],
    };
    assert_eq!(Series::from_proto(&series.to_proto()), series);
}
