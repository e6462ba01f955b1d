//! Golden tests for named messages and direct sends.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;

use super::check;

#[test]
fn command() {
    let replace = proto::ReplaceNamed {
        partition: Some(proto::Partition {
            queue: 9,
            index: 10,
        }),
        version: 2,
        name: "n".to_owned(),
        expected_seq: 4,
        message: Some(proto::NewMessage {
            delay_ms: 5,
            ..Default::default()
        }),
        summary: "s".into(),
        publish: Some(proto::Publish::default()),
        is_replaceable: false,
    };
    let command = proto::Command {
        operation: Some(Operation::ReplaceNamed(Box::new(replace))),
        ..Default::default()
    };
    let golden = "9a01160a040809100a10021a016e20042a0218053201733a00";
    check("ReplaceNamed", &command, golden);
    let recipient = proto::Recipient {
        direct: Some(proto::DirectSend {
            delay_ms: 1,
            deliver_at_ms: 2,
        }),
        ..Default::default()
    };
    check("Recipient", &recipient, "420408011002");
}

#[test]
fn rows() {
    let summary = "s".into();
    check("NameRow", &proto::NameRow { seq: 1, summary }, "0801120173");
    let partition = proto::PartitionRow {
        has_names: true,
        ..Default::default()
    };
    check("PartitionRow", &partition, "e00101");
}
