use std::hint::black_box;
use std::sync::Arc;
use std::time::Instant;

use serde_json::json;
use squorum_policy::{AttachedPolicy, Identity, Policy, PolicyKind, Principal, Request, evaluate};

const ROUNDS: u32 = 1_000_000;
const QUEUE: &str = "arn:aws:sqs:us-east-1:111122223333:orders-eu";

/// Measures the time to authorize a `SendMessage` request against nine statements. Run it with
/// `cargo test --release -p squorum-policy -- --ignored --nocapture cost`.
#[test]
#[ignore = "benchmark"]
fn cost() {
    let policies = [
        json!([
            {"Effect": "Allow", "Action": ["sqs:ReceiveMessage", "sqs:DeleteMessage"], "Resource": QUEUE},
            {"Effect": "Allow", "Action": "sns:Publish", "Resource": "arn:aws:sns:*:111122223333:*"},
            {"Effect": "Deny", "Action": "sqs:DeleteQueue", "Resource": "*"},
        ]),
        json!([
            {"Effect": "Allow", "Action": "sqs:Get*", "Resource": "*"},
            {"Effect": "Deny", "Action": "sqs:*", "Resource": "arn:aws:sqs:*:111122223333:pay-*"},
            {"Effect": "Allow", "Action": "sqs:SendMessage", "Resource": "arn:aws:sqs:*:111122223333:orders-*"},
        ]),
    ];
    let parse = |statements, kind| {
        let document = json!({"Version": "2012-10-17", "Statement": statements});
        Policy::parse(&document.to_string(), kind).unwrap()
    };
    let mut principal = Principal::root("111122223333");
    principal.identity = Identity::User {
        name: "ana".to_owned(),
        arn: "arn:aws:iam::111122223333:user/ana".to_owned(),
        id: "AIDAANA".to_owned(),
    };
    principal.policies = Vec::from(policies.map(|statements| AttachedPolicy {
        name: "policy".to_owned(),
        is_managed: false,
        policy: Arc::new(parse(statements, PolicyKind::Identity)),
    }));
    let queue = json!([
        {"Effect": "Allow", "Principal": {"AWS": "444455556666"}, "Action": "sqs:*", "Resource": QUEUE},
        {"Effect": "Allow", "Principal": {"Service": "sns.amazonaws.com"}, "Action": "sqs:SendMessage", "Resource": QUEUE},
        {"Effect": "Deny", "Principal": "*", "Action": "sqs:PurgeQueue", "Resource": QUEUE},
    ]);
    let queue = parse(queue, PolicyKind::Resource);
    let start = Instant::now();
    for _ in 0..ROUNDS {
        let request = Request {
            principal: black_box(&principal),
            action: black_box("sqs:SendMessage"),
            resource: black_box(QUEUE),
            resource_account: "111122223333",
            resource_policy: Some(&queue),
            keys: &(),
        };
        assert!(black_box(evaluate(&request)).is_allowed());
    }
    println!(
        "{} ns per request",
        start.elapsed().as_nanos() / u128::from(ROUNDS)
    );
}
