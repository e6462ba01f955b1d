//! Tests that a receive counts only if it has reached a client.

mod gateways;
mod random;

use squorum_proto::queue as proto;
use squorum_types::Feature;

use self::gateways::Gateways;

const LEVEL: u32 = Feature::ConfirmedReceives.level();
const A: u64 = 11;
const B: u64 = 12;
const TIMEOUT_MS: u64 = 1_000;
const WAIT_MS: u64 = 30_000;
const DAY_MS: u64 = 86_400_000;

/// Returns a standard and a FIFO queue, each with one message that may be received once.
fn single_attempts() -> [Gateways; 2] {
    [false, true].map(|fifo| {
        let mut queue = Gateways::new(fifo, LEVEL, &["a"]);
        queue.dead_letter_after(Some(1));
        queue
    })
}

#[test]
fn a_late_undo_restores_the_counts_and_the_order() {
    for (fifo, timeout_ms) in [
        (false, 0),
        (false, TIMEOUT_MS),
        (true, 0),
        (true, TIMEOUT_MS),
    ] {
        let mut queue = Gateways::new(fifo, LEVEL, &["a", "a", "b"]);
        let lost = queue.receive(A, 2, timeout_ms);
        queue.shard.now_ms += 15_000;
        queue.undo(&lost);
        assert_eq!(
            queue.receive(B, 10, TIMEOUT_MS).counts(),
            [(1, 1), (2, 1), (3, 1)]
        );
    }
}

#[test]
fn a_late_undo_ends_the_retry_delay() {
    let mut queue = Gateways::new(false, LEVEL, &["a"]);
    let retry_delay = Some(proto::RetryDelay {
        min_ms: 600_000,
        max_ms: 600_000,
        factor: 1,
    });
    queue.configure(|it| {
        it.controls = Some(proto::Controls {
            retry_delay,
            ..Default::default()
        })
    });
    let lost = queue.receive(A, 1, TIMEOUT_MS);
    queue.shard.now_ms += 15_000;
    assert_eq!(queue.receive(B, 1, TIMEOUT_MS).counts(), []);
    queue.undo(&lost);
    assert_eq!(queue.receive(B, 1, TIMEOUT_MS).counts(), [(1, 1)]);
}

#[test]
fn a_dead_letter_waits_for_its_gateway_after_any_outage() {
    for outage_ms in [TIMEOUT_MS, 2 * DAY_MS] {
        for mut queue in single_attempts() {
            let lost = queue.receive(A, 1, TIMEOUT_MS);
            assert_eq!(lost.received.confirm_within_ms, Some(100));
            for step_ms in [outage_ms, WAIT_MS - 1] {
                queue.shard.now_ms += step_ms;
                assert_eq!(queue.receive(B, 1, TIMEOUT_MS).counts(), []);
            }
            queue.undo(&lost);
            assert_eq!(queue.receive(B, 1, TIMEOUT_MS).counts(), [(1, 1)]);
        }
    }
}

#[test]
fn a_confirmation_a_restart_and_a_change_each_make_the_receive_count() {
    let settlements: [fn(&mut Gateways, &gateways::Open); 3] = [
        Gateways::confirm,
        |queue, _| queue.restart(A),
        Gateways::hand_back,
    ];
    for settle in settlements {
        for mut queue in single_attempts() {
            let open = queue.receive(A, 1, TIMEOUT_MS);
            queue.shard.replica.restart();
            settle(&mut queue, &open);
            queue.shard.now_ms += TIMEOUT_MS;
            assert_eq!(queue.receive(B, 1, TIMEOUT_MS).counts(), []);
            assert_eq!(queue.dead_letters(), 1);
        }
    }
}

#[test]
fn a_message_is_delivered_again_if_its_gateway_stays_silent() {
    for mut queue in single_attempts() {
        queue.receive(A, 1, 0);
        queue.restart(B);
        assert_eq!(queue.receive(B, 1, 0).counts(), []);
        queue.shard.now_ms += WAIT_MS;
        let second = queue.receive(B, 1, 0);
        assert_eq!((second.counts(), queue.dead_letters()), (vec![(1, 2)], 0));
        queue.confirm(&second);
        assert_eq!(queue.receive(B, 1, 0).counts(), []);
        assert_eq!(queue.dead_letters(), 1);
    }
}

#[test]
fn dead_letters_wait_for_disk_space_without_holding_up_other_messages() {
    for (fifo, group) in [(false, "a"), (false, "tenant"), (true, "a")] {
        let mut queue = Gateways::new(fifo, LEVEL, &[group, group, group, "b"]);
        queue.dead_letter_after(Some(1));
        let open = queue.receive(A, 3, 0);
        queue.confirm(&open);
        queue.shard.move_bytes_max = Some(0);
        assert_eq!(queue.receive(B, 10, DAY_MS).counts().len(), 1);
        // Each envelope has one byte.
        for (bytes_max, dead_letters) in [(Some(0), 0), (Some(2), 2), (None, 3)] {
            queue.shard.now_ms += TIMEOUT_MS;
            queue.shard.move_bytes_max = bytes_max;
            assert_eq!(queue.receive(B, 10, 0).counts(), []);
            assert_eq!(queue.dead_letters(), dead_letters);
        }
    }
}

#[test]
fn a_waiting_message_blocks_only_its_own_group() {
    let mut queue = Gateways::new(true, LEVEL, &["a", "a", "b"]);
    queue.dead_letter_after(Some(1));
    queue.receive(A, 1, 0);
    assert_eq!(queue.receive(B, 10, TIMEOUT_MS).counts(), [(3, 1)]);
}

#[test]
fn the_previous_feature_level_counts_an_expired_receive() {
    let mut queue = Gateways::new(false, LEVEL - 1, &["a"]);
    queue.dead_letter_after(Some(1));
    let lost = queue.receive(A, 1, TIMEOUT_MS);
    assert_eq!(lost.received.confirm_within_ms, None);
    queue.shard.now_ms += TIMEOUT_MS;
    queue.undo(&lost);
    assert_eq!(queue.receive(B, 1, TIMEOUT_MS).counts(), []);
    assert_eq!(queue.dead_letters(), 1);
}
