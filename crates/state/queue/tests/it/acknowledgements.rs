//! Tests for a gateway that has many outstanding commands and acknowledges them a few at a time,
//! out of order.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::Limits;

use crate::replica::Replica;

const OPEN: u64 = 4_000;

/// Applies a batch and returns the rejection reason for its last command, if any.
fn apply(
    replica: &mut Replica,
    numbers: impl IntoIterator<Item = u64>,
    acknowledged: &[u64],
) -> Option<proto::RejectionReason> {
    let commands = numbers.into_iter().map(|number| proto::Command {
        number,
        operation: Some(match number {
            1 => Operation::OpenSession(proto::OpenSession {}),
            _ => Operation::Purge(proto::Purge::default()),
        }),
        restore_number: 0,
    });
    let ranges = acknowledged.iter().map(|&number| proto::NumberRange {
        first: number,
        last: number,
    });
    let entry = proto::Entry {
        now_ms: 1_700_000_000_000,
        first_stamp: true,
        wall_ahead_ms: 0,
        batches: vec![proto::SessionBatch {
            session: 5,
            acknowledged_below: 1,
            acknowledged: ranges.collect(),
            commands: commands.collect(),
        }],
        clock_restore: 0,
        move_bytes_max: None,
    };
    let mut applied = replica.apply([(&entry, false)]);
    let outcome = applied.pop()?.0.outcomes.pop()?;
    match outcome.outcome.kind {
        Some(Kind::Rejected(rejected)) => Some(rejected.rejection()),
        _ => None,
    }
}

#[test]
fn no_acknowledgement_is_dropped() {
    let mut replica = Replica::new(Limits::default());
    apply(&mut replica, 1..=2 * OPEN, &[]);
    // Acknowledge every second command, starting with the highest number.
    let closed: Vec<u64> = (1..=OPEN).rev().map(|number| 2 * number).collect();
    for piece in closed.chunks(300) {
        apply(&mut replica, [], piece);
    }
    replica.restart();
    for number in &closed {
        let rejected = apply(&mut replica, [*number], &[]);
        assert_eq!(rejected, Some(proto::RejectionReason::Session), "{number}");
    }
    // The acknowledged commands should no longer count toward the session's limit on unacknowledged
    // outcomes.
    let capacity = 8_192 - OPEN;
    let next = 2 * OPEN + 1;
    let last = apply(&mut replica, next..next + capacity, &[]);
    assert_ne!(last, Some(proto::RejectionReason::WindowFull));
    let beyond = apply(&mut replica, [next + capacity], &[]);
    assert_eq!(beyond, Some(proto::RejectionReason::WindowFull));
}
