//! What a new user may do with which queues, as a policy.

use std::str::FromStr;

use serde_json::{Value, json};
use squorum_policy::{QUEUE_PERMISSIONS, queue_permission};
use thiserror::Error;

/// The longest name that a queue can have.
const PATTERN_BYTES_MAX: usize = 80;

/// An action on queues as policies name it, or all: `sqs:*`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct GrantedAction(String);

#[derive(Debug, PartialEq, Eq, Error)]
pub(super) enum GrantError {
    #[error(
        "no policy can allow that on queues: choose from {}, or * for all of them",
        names()
    )]
    Action,
    #[error(
        "must be a queue's name, or a pattern such as orders-* or *.fifo, without account and region"
    )]
    Pattern,
}

fn names() -> String {
    let names = QUEUE_PERMISSIONS.iter();
    let names = names.map(|name| name.trim_start_matches("sqs:"));
    names.collect::<Vec<_>>().join(", ")
}

impl FromStr for GrantedAction {
    type Err = GrantError;

    fn from_str(text: &str) -> Result<GrantedAction, GrantError> {
        let granted = match text {
            "*" | "sqs:*" => "sqs:*",
            name => queue_permission(name).ok_or(GrantError::Action)?,
        };
        Ok(GrantedAction(granted.to_owned()))
    }
}

/// Names of queues, with `*` and `?`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct QueuePattern(String);

impl FromStr for QueuePattern {
    type Err = GrantError;

    fn from_str(text: &str) -> Result<QueuePattern, GrantError> {
        let stem = text.strip_suffix(".fifo").unwrap_or(text);
        let is_allowed =
            |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'*' | b'?');
        match !stem.is_empty() && text.len() <= PATTERN_BYTES_MAX && stem.bytes().all(is_allowed) {
            true => Ok(QueuePattern(text.to_owned())),
            false => Err(GrantError::Pattern),
        }
    }
}

/// A policy that allows the actions on queues of an account, in every region.
pub(super) fn policy(actions: &[GrantedAction], pattern: &QueuePattern, account: &str) -> Value {
    // The list of all queues has no name that a pattern could fit: it is allowed as a whole.
    let (lists, others): (Vec<&str>, Vec<&str>) = actions
        .iter()
        .map(|GrantedAction(action)| action.as_str())
        .partition(|action| *action == "sqs:ListQueues");
    let statement = |sid: &str, actions: Vec<&str>, names: &str| {
        let resource = format!("arn:*:sqs:*:{account}:{names}");
        (!actions.is_empty()).then(
            || json!({"Sid": sid, "Effect": "Allow", "Action": actions, "Resource": resource}),
        )
    };
    let statements = [
        statement("Queues", others, &pattern.0),
        statement("List", lists, "*"),
    ];
    let statements: Vec<Value> = statements.into_iter().flatten().collect();
    json!({"Version": "2012-10-17", "Statement": statements})
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_policy::{Identity, Policy, PolicyKind, Principal, Request, evaluate};

    use super::*;

    fn action(text: &str) -> Result<String, GrantError> {
        text.parse().map(|GrantedAction(action)| action)
    }

    #[test]
    fn what_is_refused_is_refused_with_what_would_be_right() {
        assert_eq!(action("SendMessage").unwrap(), "sqs:SendMessage");
        assert_eq!(action("SQS:sendmessage").unwrap(), "sqs:SendMessage");
        assert_eq!(action("*").unwrap(), "sqs:*");
        assert_eq!(action("SendMessageBatch").unwrap(), "sqs:SendMessage");
        for wrong in ["", "Send", "iam:CreateUser", "sqs:", "é"] {
            let error = action(wrong).unwrap_err();
            assert!(error.to_string().contains("ReceiveMessage"), "{wrong}");
        }
        for right in ["orders", "orders-*", "*.fifo", "*", "a_?"] {
            assert!(right.parse::<QueuePattern>().is_ok(), "{right}");
        }
        for wrong in [
            "",
            ".fifo",
            "arn:aws:sqs:us-east-1:000000000000:orders",
            "http://localhost:9324/000000000000/orders",
            "${aws:username}",
            "a b",
        ] {
            assert!(wrong.parse::<QueuePattern>().is_err(), "{wrong}");
        }
    }

    /// By the evaluate of requests.
    #[test]
    fn a_grant_is_for_these_queues_of_this_account_alone() {
        let actions = ["SendMessage", "ListQueues"].map(|name| name.parse().unwrap());
        let document = policy(&actions, &"orders-*".parse().unwrap(), "111122223333");
        let policy = Policy::parse(&document.to_string(), PolicyKind::Identity).unwrap();
        let identity = Identity::User {
            name: "ana".to_owned(),
            arn: String::new(),
            id: String::new(),
        };
        let mut ana = Principal::without_policies("111122223333".to_owned(), identity);
        ana.policies = vec![squorum_policy::AttachedPolicy {
            name: "queues".to_owned(),
            is_managed: false,
            policy: policy.into(),
        }];
        let may = |action: &str, resource: &str| {
            let request = Request {
                principal: &ana,
                action,
                resource,
                resource_account: "111122223333",
                resource_policy: None,
                keys: &(),
            };
            evaluate(&request).is_allowed()
        };
        let queues = "arn:aws:sqs:eu-west-1:111122223333:";
        assert!(may("sqs:SendMessage", &format!("{queues}orders-1")));
        assert!(may("sqs:ListQueues", queues));
        assert!(!may("sqs:SendMessage", &format!("{queues}bills")));
        assert!(!may("sqs:DeleteMessage", &format!("{queues}orders-1")));
        let others = "arn:aws:sqs:eu-west-1:000000000000:orders-1";
        assert!(!may("sqs:SendMessage", others));
    }
}
