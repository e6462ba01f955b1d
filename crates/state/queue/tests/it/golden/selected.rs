//! Golden tests for the command that acts on selected messages, and for its outcome.

use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{self as proto, ActionResult, MessageAction};

use super::check;

#[test]
fn command() {
    let target = proto::TransferTarget {
        queue: 6,
        partition_count: 7,
        shard_count: 8,
        shards: Vec::new(),
    };
    for (action, number) in [
        (MessageAction::Delete, 1),
        (MessageAction::Release, 2),
        (MessageAction::Redrive, 3),
    ] {
        let operation = Operation::ActOnMessages(proto::ActOnMessages {
            partition: Some(proto::Partition {
                queue: 9,
                index: 10,
            }),
            version: 4,
            action: action.into(),
            messages: vec![proto::SelectedMessage {
                seq: 5,
                target: Some(target.clone()),
            }],
            include_in_flight: true,
        });
        let command = proto::Command {
            operation: Some(operation),
            ..Default::default()
        };
        let golden = format!("8201180a040809100a1004180{number}220a080512060806100718082801");
        check("ActOnMessages", &command, &golden);
    }
}

#[test]
fn outcome() {
    let results = [
        ActionResult::Done,
        ActionResult::NotFound,
        ActionResult::InFlight,
        ActionResult::NotInFlight,
        ActionResult::NotFirstInGroup,
        ActionResult::Postponed,
    ];
    let results = results.into_iter().map(i32::from).collect();
    let kind = Some(Kind::ActionResults(proto::ActionResults { results }));
    check(
        "ActionResults",
        &proto::Outcome { kind },
        "5a080a06010203040506",
    );
}
