//! Builds the policies for the options of `squorum user add`.

use std::str::FromStr;

use serde_json::{Value, json};
use squorum_client::reference::{Kind, Reference};
use squorum_policy::{QUEUE_PERMISSIONS, queue_permission};
use squorum_types::{AccountId, Region};
use thiserror::Error;

/// Maximum length of a pattern, which equals the maximum length of a queue name.
const PATTERN_BYTES_MAX: usize = 80;

/// An SQS permission such as `sqs:SendMessage`, or the wildcard `sqs:*`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct GrantedAction(String);

#[derive(Debug, PartialEq, Eq, Error)]
pub(super) enum GrantError {
    #[error("must be * or one of these SQS actions: {}", names())]
    Action,
    #[error("must be the name, URL or ARN of a queue, or a pattern such as orders-* or *.fifo")]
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

/// A reference to a queue whose name may contain the wildcards `*` and `?`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct QueuePattern(Reference);

impl FromStr for QueuePattern {
    type Err = GrantError;

    fn from_str(text: &str) -> Result<QueuePattern, GrantError> {
        let reference = Reference::parse_pattern(Kind::Queue, text);
        let reference = reference.map_err(|_| GrantError::Pattern)?;
        let text = reference.name.as_str();
        let stem = text.strip_suffix(".fifo").unwrap_or(text);
        let is_allowed =
            |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'*' | b'?');
        match !stem.is_empty() && text.len() <= PATTERN_BYTES_MAX && stem.bytes().all(is_allowed) {
            true => Ok(QueuePattern(reference)),
            false => Err(GrantError::Pattern),
        }
    }
}

/// Builds a policy that allows every action that changes nothing and returns no message.
pub(super) fn on_call_policy(reads_messages: bool) -> Value {
    let mut actions = vec![
        "squorum:GetStatus",
        "squorum:GetMetrics",
        "squorum:ExplainPolicy",
    ];
    actions.extend(reads_messages.then_some("squorum:PeekMessages"));
    // A schedule's definition contains the message that it sends.
    actions.extend(reads_messages.then_some("scheduler:GetSchedule"));
    actions.extend([
        "sqs:Get*",
        "sqs:List*",
        "sns:Get*",
        "sns:List*",
        "lambda:Get*",
        "lambda:List*",
        "scheduler:GetScheduleGroup",
        "scheduler:List*",
    ]);
    actions.extend(["iam:Get*", "iam:List*", "iam:Simulate*"]);
    allow_everywhere("OnCall", &actions)
}

pub(super) fn backup_policy() -> Value {
    allow_everywhere("Backup", &["squorum:Backup"])
}

fn allow_everywhere(sid: &str, actions: &[&str]) -> Value {
    let statement = json!({"Sid": sid, "Effect": "Allow", "Action": actions, "Resource": "*"});
    json!({"Version": "2012-10-17", "Statement": [statement]})
}

/// Builds a policy that allows the given actions on the queues that match `pattern`. Unless the
/// pattern specifies otherwise, the policy applies to the given account in every region.
pub(super) fn policy(actions: &[GrantedAction], pattern: &QueuePattern, account: &str) -> Value {
    // `ListQueues` does not apply to a particular queue, so it needs a separate statement that is
    // not restricted by the pattern.
    let (lists, others): (Vec<&str>, Vec<&str>) = actions
        .iter()
        .map(|GrantedAction(action)| action.as_str())
        .partition(|action| *action == "sqs:ListQueues");
    let QueuePattern(queues) = pattern;
    let region = queues.region.as_ref().map_or("*", Region::as_str);
    let owner = queues.account.as_ref().map_or(account, AccountId::as_str);
    let statement = |sid: &str, actions: Vec<&str>, account: &str, names: &str| {
        let resource = format!("arn:*:sqs:{region}:{account}:{names}");
        (!actions.is_empty()).then(
            || json!({"Sid": sid, "Effect": "Allow", "Action": actions, "Resource": resource}),
        )
    };
    let statements = [
        statement("Queues", others, owner, &queues.name),
        statement("List", lists, account, "*"),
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
    fn invalid_grants_are_rejected_with_the_valid_choices() {
        assert_eq!(action("SendMessage").unwrap(), "sqs:SendMessage");
        assert_eq!(action("SQS:sendmessage").unwrap(), "sqs:SendMessage");
        assert_eq!(action("*").unwrap(), "sqs:*");
        assert_eq!(action("SendMessageBatch").unwrap(), "sqs:SendMessage");
        for invalid in ["", "Send", "iam:CreateUser", "sqs:", "é"] {
            let error = action(invalid).unwrap_err();
            assert!(error.to_string().contains("ReceiveMessage"), "{invalid}");
        }
        for valid in ["orders", "orders-*", "*.fifo", "*", "a_?"] {
            assert!(valid.parse::<QueuePattern>().is_ok(), "{valid}");
        }
        for invalid in [
            "",
            ".fifo",
            "arn:aws:sns:us-east-1:000000000000:orders",
            "${aws:username}",
            "a b",
        ] {
            assert!(invalid.parse::<QueuePattern>().is_err(), "{invalid}");
        }
    }

    #[test]
    fn an_arn_limits_the_grant_to_its_account_and_region() {
        let pattern = "arn:aws:sqs:eu-west-1:111122223333:a-*".parse().unwrap();
        let document = policy(&["*".parse().unwrap()], &pattern, "000000000000");
        let resource = &document["Statement"][0]["Resource"];
        assert_eq!(resource, "arn:*:sqs:eu-west-1:111122223333:a-*");
    }

    /// Checks the policy with the same evaluator that authorizes real requests.
    #[test]
    fn a_grant_covers_only_matching_queues_in_the_account() {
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
        let is_allowed = |action: &str, resource: &str| {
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
        assert!(is_allowed("sqs:SendMessage", &format!("{queues}orders-1")));
        assert!(is_allowed("sqs:ListQueues", queues));
        assert!(!is_allowed("sqs:SendMessage", &format!("{queues}bills")));
        assert!(!is_allowed(
            "sqs:DeleteMessage",
            &format!("{queues}orders-1")
        ));
        let others = "arn:aws:sqs:eu-west-1:000000000000:orders-1";
        assert!(!is_allowed("sqs:SendMessage", others));
    }
}
