//! Golden tests for the fields of delivery controls and of causes.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;

use super::check;

const LOAN: Option<proto::Loan> = Some(proto::Loan {
    deliveries: 1,
    sends: 2,
    sends_recalled: 3,
});

#[test]
fn controls() {
    let controls = proto::Controls {
        retry_delay: Some(proto::RetryDelay {
            min_ms: 1,
            max_ms: 2,
            factor: 3,
        }),
        paused_until_ms: 4,
        rate: Some(proto::Rate {
            count: 5,
            period_seconds: 6,
            burst: 7,
        }),
        in_flight_max: 8,
        messages_max: 9,
        epoch: 10,
    };
    let settings = proto::QueueSettings {
        controls: Some(controls),
        layout: Some(Default::default()),
        ..Default::default()
    };
    check(
        "QueueSettings",
        &settings,
        "2a180a0608011002180310041a0608051006180720082809300a3200",
    );
    let sent = proto::SentMessage {
        is_refused: true,
        ..Default::default()
    };
    check("SentMessage", &sent, "1801");
    let kind = Some(Kind::Ledger(proto::LedgerState { is_open: true }));
    check("Outcome", &proto::Outcome { kind }, "62020801");
}

#[test]
fn credit() {
    let credit = proto::Credit {
        epoch: 4,
        sequence: 5,
        loan: LOAN,
        delivered: 6,
        forfeited: 7,
        sends_used: 8,
        in_flight: 9,
        stored: 10,
        deliveries_wanted: 11,
        sends_wanted: 12,
    };
    let ledger = proto::Ledger {
        epoch: 13,
        sequence: 14,
        tokens: 15,
        tokens_per_ms: 16,
        at_ms: 17,
        turn: 18,
        accounts: vec![proto::Account {
            loan: LOAN,
            report: Some(Default::default()),
        }],
    };
    let row = proto::PartitionRow {
        waiting: 19,
        credit: Some(credit.into()),
        ledger: Some(ledger.into()),
        ..Default::default()
    };
    check(
        "PartitionRow",
        &row,
        "c80113d2011a080410051a060801100218032006280730083809400a480b500cda0118080d100e180f2010281130123a0a0a060801100218031200",
    );
    let command = |operation| proto::Command {
        operation: Some(operation),
        ..Default::default()
    };
    let report = Operation::ReportCredit(proto::ReportCredit {
        from: Some(Default::default()),
        credit: Some(Default::default()),
    });
    check("ReportCredit", &command(report), "8a01040a001200");
    let grant = Operation::GrantCredit(proto::GrantCredit {
        partition: Some(Default::default()),
        epoch: 20,
        loan: LOAN,
    });
    check(
        "GrantCredit",
        &command(grant),
        "92010c0a0010141a06080110021803",
    );
}

#[test]
fn causes() {
    let cause = proto::Cause {
        kind: proto::CauseKind::Rejected.into(),
        at_ms: 1,
        text: "a".into(),
        key_id: "b".to_owned(),
    };
    check("Cause", &cause, "080310011a0161220162");
    let delivery = proto::DeliveryRow {
        is_waiting: true,
        retry_at_ms: 2,
        cause: "c".into(),
        ..Default::default()
    };
    check("DeliveryRow", &delivery, "b80101c00102ca010163");
    let envelope = proto::MessageEnvelope {
        cause: "c".into(),
        ..Default::default()
    };
    check("MessageEnvelope", &envelope, "6a0163");
    let change = proto::VisibilityChange {
        cause: "c".into(),
        ..Default::default()
    };
    check("VisibilityChange", &change, "220163");
    let transfer = proto::TransferredMessage {
        cause: Some("".into()),
        ..Default::default()
    };
    check("TransferredMessage", &transfer, "5200");
    let recipient = proto::Recipient {
        cause: "c".into(),
        ..Default::default()
    };
    check("Recipient", &recipient, "3a0163");
}
