//! Golden tests for confirmed receives.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;

use super::check;

#[test]
fn commands() {
    let receive = proto::Receive {
        node: 1,
        ..Default::default()
    };
    check("Receive", &receive, "390100000000000000");
    let end = proto::EndEarlierSessions { node: 2 };
    let command = proto::Command {
        operation: Some(Operation::EndEarlierSessions(end)),
        ..Default::default()
    };
    check("EndEarlierSessions", &command, "a20109090200000000000000");
}

#[test]
fn rows() {
    let received = proto::Received {
        confirm_within_ms: Some(0),
        ..Default::default()
    };
    check("Received", &received, "2800");
    let session = proto::SessionRow {
        node: 1,
        ..Default::default()
    };
    check("SessionRow", &session, "290100000000000000");
    let delivery = proto::DeliveryRow {
        open_receives: vec![proto::OpenReceive {
            session: 1,
            number: 2,
            delivery_number: 3,
            is_awaited: true,
        }],
        postponed_since_ms: 4,
        ..Default::default()
    };
    check(
        "DeliveryRow",
        &delivery,
        "d2010f090100000000000000100218032001d80104",
    );
}
