//! The causes that dead letters carry.

use prost::Message;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{self as proto, CauseKind};
use squorum_queue::{find_message, read_outbox, scan_envelopes};
use squorum_types::controls::Control;

use super::{Queue, TIMEOUT_MS, id};
use crate::replica::SHARD;

fn error() -> proto::Cause {
    proto::Cause {
        kind: CauseKind::Error.into(),
        at_ms: 5,
        text: "ciphertext".into(),
        key_id: "key".to_owned(),
    }
}

fn report_error(queue: &mut Queue, delivery: proto::DeliveryReference) {
    queue.change(proto::VisibilityChange {
        delivery: Some(delivery),
        visibility_timeout_ms: TIMEOUT_MS,
        is_lease: true,
        cause: error().encode_to_vec().into(),
    });
}

/// Delivers the newest transfer, and returns the cause of the message with sequence number `seq`.
fn arrive(queue: &mut Queue, seq: u64) -> Option<proto::Cause> {
    let transfers =
        read_outbox(&queue.shard.replica.store, SHARD, SHARD, 1, 10, usize::MAX).unwrap();
    queue.run(Operation::AcceptTransfers(proto::AcceptTransfers {
        source_shard: SHARD.0.into(),
        settled_below: 0,
        transfers,
    }));
    let message = find_message(&queue.shard.replica.store, SHARD, id(0), seq).unwrap();
    let cause = message.unwrap().fields().unwrap().cause;
    (!cause.is_empty()).then(|| proto::Cause::decode(cause).unwrap())
}

#[test]
fn a_dead_letter_records_the_end_of_its_last_delivery_until_it_is_redriven() {
    for kind in [CauseKind::TimedOut, CauseKind::Returned, CauseKind::Error] {
        let mut queue = Queue::new(false);
        queue.dead_letter_after(2);
        queue.send(0, 1);
        let first = queue.receive(0, 1)[0];
        report_error(&mut queue, first);
        queue.after(TIMEOUT_MS, 0);
        let (last, mut expected) = (queue.receive(0, 1)[0], proto::Cause::default());
        (expected.kind, expected.at_ms) = (kind.into(), queue.shard.now_ms);
        match kind {
            CauseKind::TimedOut => expected.at_ms += TIMEOUT_MS,
            CauseKind::Returned => queue.hide(last, 0),
            _ => {
                report_error(&mut queue, last);
                expected = error();
            }
        }
        queue.after(2 * TIMEOUT_MS, 0);
        assert_eq!(queue.receive(0, 1), []);
        assert_eq!(arrive(&mut queue, 2), Some(expected));
        queue.act(proto::MessageAction::Redrive, 2);
        assert_eq!(arrive(&mut queue, 3), None);
    }
}

#[test]
fn a_scan_for_keys_finds_a_cause_before_and_during_its_transfer() {
    let mut queue = Queue::new(false);
    queue.dead_letter_after(1);
    queue.send(0, 1);
    let delivery = queue.receive(0, 1)[0];
    report_error(&mut queue, delivery);
    for _ in 0..2 {
        let mut causes = Vec::new();
        let scanned = scan_envelopes(&queue.shard.replica.store, SHARD, |envelope| {
            causes.push(proto::MessageEnvelope::decode(envelope).unwrap().cause);
            std::ops::ControlFlow::Continue(())
        });
        assert!(scanned.unwrap().is_continue());
        assert!(causes.contains(&error().encode_to_vec().into()));
        queue.after(TIMEOUT_MS, 0);
        assert_eq!(queue.receive(0, 1), []);
    }
}

#[test]
fn the_retry_delay_replaces_the_timeout_that_a_runner_asks_for() {
    let mut queue = Queue::new(false);
    queue.set(Control::RetryDelay, "min=2s max=2s");
    queue.send(0, 1);
    let delivery = queue.receive(0, 1)[0];
    report_error(&mut queue, delivery);
    assert_eq!(queue.after(1_999, 0).delayed, 1);
    assert_eq!(queue.after(1, 0).visible, 1);
}
