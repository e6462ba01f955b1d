//! The formats with which the messages of a move task overtake each other.

use squorum_proto::queue as proto;
use squorum_proto::queue::outcome::Kind;

use super::check;

#[test]
fn commands_and_outcomes() {
    let destinations = vec![proto::MoveDestination {
        queue: 2,
        space: 3,
        next_seq: 4,
        has_skipped: true,
    }];
    let command = proto::MoveMessages {
        destinations: destinations.clone(),
        ..Default::default()
    };
    check("MoveMessages", &command, "2a080802100318042001");
    let kind = Some(Kind::MoveStep(proto::MoveStep {
        progress: Some(proto::MoveProgress {
            end_seq: 5,
            ..Default::default()
        }),
        destinations,
        blocked_queue: 6,
    }));
    check(
        "Outcome",
        &proto::Outcome { kind },
        "6a100a023005120808021003180420011806",
    );
}
