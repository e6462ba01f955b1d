//! Tests that applying an entry takes a bounded amount of work, even if messages are large or many
//! consecutive messages have been deleted.

use squorum_proto::queue as proto;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::CommandOutcome;

use crate::scenario::{RETENTION_MS, Scenario, receive};

const NO_TENANT: u32 = 0;
const BODY_BYTES: usize = 1_000;

fn body() -> bytes::Bytes {
    vec![7; BODY_BYTES].into()
}

fn delivered_count(outcome: &CommandOutcome) -> usize {
    match &outcome.outcome.kind {
        Some(Kind::Received(received)) => received.messages.len(),
        other => panic!("{other:?}"),
    }
}

#[test]
fn bodies_omitted_from_a_full_response_are_returned_on_retry() {
    let bytes = |limits: &mut squorum_queue::Limits| limits.response_bytes = 15 * BODY_BYTES;
    let mut scenario = Scenario::with(bytes, proto::QueueSettings::default());
    scenario.send_envelopes(NO_TENANT, body(), 25);
    let outcomes = scenario.run_together(vec![receive(10, 30_000); 4]);
    let summarize = |outcomes: &[CommandOutcome]| -> Vec<_> {
        let summarize = outcomes.iter();
        summarize
            .map(|one| {
                (
                    delivered_count(one),
                    one.messages.len(),
                    one.messages_omitted,
                )
            })
            .collect()
    };
    // The first two receives use up the response's size limit, so the third returns no message
    // bodies. The fourth receive finds no messages, so it is not marked as having omitted any.
    let expected = [
        (10, 10, false),
        (10, 10, false),
        (5, 0, true),
        (0, 0, false),
    ];
    assert_eq!(summarize(&outcomes), expected);

    let third = proto::Command {
        number: outcomes[2].number,
        operation: Some(receive(10, 30_000)),
        restore_number: 0,
    };
    let again = scenario.run_all(vec![third]);
    assert_eq!(summarize(&again), [(5, 5, false)]);
    assert_eq!(
        again[0].outcome, outcomes[2].outcome,
        "the receive must run only once"
    );
}

fn dead_letters() -> proto::QueueSettings {
    let target = proto::TransferTarget {
        queue: 9,
        partition_count: 1,
        shard_count: 1,
        shards: Vec::new(),
    };
    proto::QueueSettings {
        dead_letters: Some(proto::DeadLetters {
            target: Some(target),
            receives_max: 1,
            ..Default::default()
        }),
        ..Default::default()
    }
}

/// If the messages to be dead-lettered are too large to move in one entry, they are moved over
/// several entries.
#[test]
fn an_entry_moves_a_limited_number_of_bytes() {
    for tenant in [NO_TENANT, 5] {
        let bytes = |limits: &mut squorum_queue::Limits| limits.moved_bytes_max = 20 * BODY_BYTES;
        let mut scenario = Scenario::with(bytes, dead_letters());
        scenario.send_envelopes(tenant, body(), 60);
        for _ in 0..6 {
            assert_eq!(scenario.receive(10, 1_000).0.len(), 10);
        }
        scenario.now_ms += 1_000;
        scenario.send_envelopes(tenant, body(), 5);
        for left in [20, 40, 60] {
            // The old messages must be dead-lettered and not delivered again. The new messages
            // should only be delivered once all of the old ones have been moved to the outbox.
            let outcomes = scenario.run_together(vec![receive(10, 1_000); 3]);
            let fresh = outcomes.iter().map(delivered_count).sum::<usize>();
            assert_eq!(scenario.replica.shard.pending_transfers(), left);
            assert_eq!(fresh, if left == 60 { 5 } else { 0 }, "tenant {tenant}");
        }
    }
}

/// Checks that a long run of deleted messages does not block receives.
///
/// In this test, the first message in the queue expires, and it is followed by more deleted
/// messages than a single log entry can skip. The messages that come after the deleted ones must
/// still be delivered.
#[test]
fn a_long_gap_after_an_expired_head_does_not_block_receives() {
    for (fifo, tenant) in [(true, NO_TENANT), (false, NO_TENANT), (false, 5)] {
        let step = |limits: &mut squorum_queue::Limits| limits.step_budget = 8;
        let settings = proto::QueueSettings {
            fifo,
            ..Default::default()
        };
        let mut scenario = Scenario::with(step, settings);
        scenario.send_to_group(tenant, "stuck", 1);
        assert_eq!(scenario.receive(1, 3_600_000 * 12).0.len(), 1);
        for _ in 0..30 {
            scenario.send_to_group(tenant, "flows", 10);
            let (_, deliveries) = scenario.receive(10, 30_000);
            assert_eq!(deliveries.len(), 10);
            scenario.delete(deliveries);
        }
        scenario.send_to_group(tenant, "late", 5);
        scenario.now_ms += RETENTION_MS - 1_000;
        scenario.send_to_group(tenant, "flows", 3);
        scenario.now_ms += 1_000;
        let (_, deliveries) = scenario.receive(10, 30_000);
        assert_eq!(
            deliveries.len(),
            3,
            "only unexpired messages should be delivered (fifo: {fifo})"
        );
        for _ in 0..60 {
            assert_eq!(
                scenario.receive(10, 30_000).0.len(),
                0,
                "no duplicate or expired message should be delivered"
            );
        }
    }
}

/// When the shard is at its session limit, a new session can only be opened by evicting one that
/// has been idle for ten minutes. The limit in this test is two sessions, and the fixture has
/// already opened session 1.
#[test]
fn the_longest_idle_session_is_evicted_at_the_session_limit() {
    let mut scenario = Scenario::standard();
    scenario.now_ms += 1;
    assert!(scenario.opens(2));
    assert!(!scenario.opens(3));
    scenario.now_ms += 599_998;
    assert!(
        !scenario.opens(3),
        "session 1 must not be evicted a millisecond early"
    );
    scenario.now_ms += 1;
    assert!(scenario.opens(3), "session 3 should replace session 1");
    assert!(scenario.opens(2), "session 2 should still be open");
    assert!(!scenario.opens(1));
}

/// Checks that draining a FIFO group needs only one scan per ten messages. This matters because
/// scans are the most expensive store operation. The replica is restarted to clear its caches, so
/// it can only avoid scans by reading ahead.
#[test]
fn a_fifo_backlog_takes_one_scan_for_ten_messages() {
    let fifo = proto::QueueSettings {
        fifo: true,
        ..Default::default()
    };
    for batch in [1, 10] {
        let mut scenario =
            Scenario::with(|limits| limits.window_entries_total = 1_000, fifo.clone());
        scenario.send_to_group(NO_TENANT, "group", 110);
        scenario.replica.restart();
        let mut scans_for = |messages| {
            scenario.replica.scans.set(0);
            for _ in 0..messages / batch {
                let (_, deliveries) = scenario.receive(batch, 30_000);
                assert_eq!(deliveries.len(), batch as usize);
                scenario.delete(deliveries);
            }
            scenario.replica.scans.get()
        };
        // Don't count the first few receives, because they need extra scans to load the indexes.
        scans_for(10);
        assert_eq!(scans_for(90), 9, "in batches of {batch}");
    }
}
