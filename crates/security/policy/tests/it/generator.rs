//! Generates random policies and requests. Both use the same small set of values, so that
//! statements often match.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use squorum_policy::{Identity, Principal};
use squorum_types::Random;

use crate::naive::{Call, Documents};

const OWNER: &str = "111122223333";
const OTHER: &str = "444455556666";
const SNS: &str = "sns.amazonaws.com";

fn pick<'a>(random: &mut Random, from: &[&'a str]) -> &'a str {
    from[random.below(from.len() as u64) as usize]
}

fn pick_some(random: &mut Random, from: &[&str]) -> Value {
    let count = 1 + random.below(2);
    (0..count).map(|_| pick(random, from)).collect()
}

pub(crate) fn documents(random: &mut Random) -> Documents {
    let document = |random: &mut Random, names_principals| {
        let statements = 1 + random.below(3);
        let statements = (0..statements).map(|_| {
            let effect = if random.once_in(3) { "Deny" } else { "Allow" };
            statement(random, effect, names_principals)
        });
        let statements: Vec<Value> = statements.collect();
        let version = pick(random, &["2012-10-17", "2012-10-17", "2008-10-17"]);
        json!({"Version": version, "Statement": statements})
    };
    Documents {
        resource: (!random.once_in(3)).then(|| document(random, true)),
        identity: (!random.once_in(4)).then(|| document(random, false)),
        boundary: random.once_in(4).then(|| document(random, false)),
        session: random.once_in(4).then(|| document(random, false)),
    }
}

pub(crate) fn statement(random: &mut Random, effect: &str, names_principals: bool) -> Value {
    let actions = [
        "*",
        "sqs:*",
        "SQS:sendmessage",
        "sqs:*Message",
        "sqs:?e*e",
        "sqs:GetQueueAttributes",
        "sqs:*Queue*",
        "sns:*",
    ];
    let action = if random.once_in(6) {
        "NotAction"
    } else {
        "Action"
    };
    let mut statement = json!({"Effect": effect, action: pick_some(random, &actions)});
    let resource = if random.once_in(6) {
        "NotResource"
    } else {
        "Resource"
    };
    statement[resource] = resources(random, names_principals);
    if names_principals {
        let element = if random.once_in(5) {
            "NotPrincipal"
        } else {
            "Principal"
        };
        statement[element] = principals(random);
    }
    let conditions = [0, 0, 1, 1, 2][random.below(5) as usize];
    for _ in 0..conditions {
        let (operator, key, values) = condition(random);
        statement["Condition"][operator][key] = values;
    }
    statement
}

fn resources(random: &mut Random, is_whole: bool) -> Value {
    let patterns = [
        "*",
        "*",
        "arn:aws:sqs:us-east-1:111122223333:jobs",
        "arn:aws:sqs:*:111122223333:*",
        "arn:aws:sqs:us-east-?:*:j?b*",
        "arn:aws:sqs:*:*:${aws:username}-*",
        "arn:*:sqs:*:*:${aws:PrincipalTag/team, 'jobs'}",
        "arn:aws:sqs:*:*:a${*}a",
        "arn:aws:sqs:${region, 'us-east-1'}:*:*",
        // The last two patterns are valid only in identity-based policies.
        "arn:aws:sqs",
        "arn:aws:sqs:us-east-1",
    ];
    let count = if is_whole {
        patterns.len() - 2
    } else {
        patterns.len()
    };
    pick_some(random, &patterns[..count])
}

fn principals(random: &mut Random) -> Value {
    if random.once_in(4) {
        return json!("*");
    }
    if random.once_in(6) {
        return json!({"Service": [SNS]});
    }
    let names = [
        OWNER,
        "arn:aws:iam::111122223333:root",
        OTHER,
        "arn:aws:iam::111122223333:user/ana",
        "AIDAANA",
        "arn:aws:iam::111122223333:role/R",
        "AROAR",
        "arn:aws:sts::111122223333:assumed-role/R/S",
        "*",
    ];
    let count = 1 + random.below(4);
    let names: Vec<&str> = (0..count).map(|_| pick(random, &names)).collect();
    json!({"AWS": names})
}

/// The building blocks for random conditions. Each entry lists operators, keys and values that can
/// be used together.
const CONDITIONS: [[&[&str]; 3]; 6] = [
    [
        &[
            "StringEquals",
            "StringNotEquals",
            "StringEqualsIgnoreCase",
            "StringNotEqualsIgnoreCase",
            "StringLike",
            "StringNotLike",
        ],
        &[
            "aws:UserName",
            "aws:PrincipalTag/Team",
            "aws:TagKeys",
            "aws:RequestTag/owner",
        ],
        &[
            "ana",
            "ANA",
            "a*",
            "?na",
            "*",
            "",
            "a*a",
            "${aws:username}",
            "${aws:PrincipalTag/team, 'env'}",
            "env",
            "${?}",
            "${aws:TagKeys}",
        ],
    ],
    [
        &["ArnEquals", "ArnNotEquals", "ArnLike", "ArnNotLike"],
        &["aws:PrincipalArn", "aws:SourceArn"],
        &[
            "arn:aws:iam::111122223333:user/ana",
            "arn:aws:iam::*:*/?",
            "arn:aws:sns:*:*:*",
            "arn:aws:iam::*:root",
        ],
    ],
    [
        &[
            "NumericEquals",
            "NumericNotEquals",
            "NumericLessThan",
            "NumericLessThanEquals",
            "NumericGreaterThan",
            "NumericGreaterThanEquals",
        ],
        &["aws:RequestTag/size"],
        &["5", "5.0", "+5", "05", "5.5", "1e1", "10"],
    ],
    [
        &[
            "DateEquals",
            "DateNotEquals",
            "DateLessThan",
            "DateLessThanEquals",
            "DateGreaterThan",
            "DateGreaterThanEquals",
        ],
        &["aws:CurrentTime", "aws:TokenIssueTime"],
        &[
            "2026-01-01",
            "2026-01-01T02:00:00+02:00",
            "1767225600",
            "2026-06-01T00:00Z",
            "2026-06-01T00:00:00.5Z",
        ],
    ],
    [
        &["IpAddress", "NotIpAddress"],
        &["aws:SourceIp"],
        &[
            "10.0.0.0/8",
            "10.0.0.1",
            "2001:db8::/32",
            "0.0.0.0/0",
            "::/0",
        ],
    ],
    [
        &["Bool", "Null"],
        &[
            "aws:SecureTransport",
            "aws:PrincipalIsAWSService",
            "aws:TagKeys",
            "aws:UserName",
        ],
        &["true", "false"],
    ],
];

fn condition(random: &mut Random) -> (String, &'static str, Value) {
    let [operators, keys, values] = CONDITIONS[random.below(CONDITIONS.len() as u64) as usize];
    let operator = match pick(random, operators) {
        "Null" => "Null".to_owned(),
        operator => {
            let quantifier = pick(random, &["", "", "", "ForAllValues:", "ForAnyValue:"]);
            let if_exists = pick(random, &["", "", "IfExists"]);
            format!("{quantifier}{operator}{if_exists}")
        }
    };
    (operator, pick(random, keys), pick_some(random, values))
}

pub(crate) fn call(random: &mut Random, documents: &Documents) -> Call {
    let actions = [
        "SendMessage",
        "SendMessageBatch",
        "ReceiveMessage",
        "DeleteQueue",
        "GetQueueAttributes",
        "SetQueueAttributes",
    ];
    let queues = ["jobs", "ana-jobs", "a*a", "aba", ""];
    let owner = if random.once_in(4) { OTHER } else { OWNER };
    let mut keys = BTreeMap::new();
    for (name, values) in [
        ("aws:requesttag/owner", &["ana", "env", "", "*"][..]),
        ("aws:requesttag/size", &["5", "10", "5.5", "five"]),
        (
            "aws:currenttime",
            &["2026-01-01", "2026-06-01T00:00Z", "2026-06-01T00:00:00.5Z"],
        ),
        (
            "aws:sourceip",
            &["10.0.0.1", "::ffff:10.0.0.2", "192.0.2.1", "2001:db8::1"],
        ),
        ("aws:securetransport", &["true", "false", "TRUE"]),
    ] {
        if !random.once_in(3) {
            keys.insert(
                name.to_owned(),
                (false, vec![pick(random, values).to_owned()]),
            );
        }
    }
    if random.once_in(2) {
        let count = random.below(3);
        let tags = (0..count).map(|_| pick(random, &["env", "ana", "cost"]).to_owned());
        keys.insert("aws:tagkeys".to_owned(), (true, tags.collect()));
    }
    Call {
        caller: caller(random),
        has_boundary: documents.boundary.is_some(),
        action: format!("sqs:{}", pick(random, &actions)),
        resource: format!("arn:aws:sqs:us-east-1:{owner}:{}", pick(random, &queues)),
        owner: owner.to_owned(),
        keys,
    }
}

fn caller(random: &mut Random) -> Principal {
    let identity = match random.below(7) {
        0 => return Principal::anonymous(),
        1 => return Principal::root(pick(random, &[OWNER, OTHER])),
        2 => {
            let identity = Identity::Service {
                name: SNS.to_owned(),
                source_arn: format!("arn:aws:sns:us-east-1:{OWNER}:news"),
                source_account: OWNER.to_owned(),
            };
            return Principal::without_policies(String::new(), identity);
        }
        3 | 4 => Identity::Session {
            arn: format!("arn:aws:sts::{OWNER}:assumed-role/R/S"),
            role_arn: format!("arn:aws:iam::{OWNER}:role/R"),
            role_id: "AROAR".to_owned(),
            session: "S".to_owned(),
        },
        _ => Identity::User {
            name: "ana".to_owned(),
            arn: format!("arn:aws:iam::{OWNER}:user/ana"),
            id: "AIDAANA".to_owned(),
        },
    };
    let is_session = matches!(identity, Identity::Session { .. });
    let mut caller = Principal::without_policies(OWNER.to_owned(), identity);
    caller.token_issued_at_ms = is_session.then_some(1_767_225_600_000);
    if random.once_in(2) {
        let team = pick(random, &["jobs", "env", "a*a", "?", "*"]);
        caller.tags.push(("team".to_owned(), team.to_owned()));
    }
    caller
}
