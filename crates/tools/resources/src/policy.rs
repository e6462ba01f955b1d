//! The queue-policy statement that lets topics send to their subscribers, and the comparison of
//! policies.
//!
//! One statement lists all topics of a queue, because a policy can have only 20 statements.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use squorum_policy::{Identity, Policy, PolicyDecision, PolicyKind, Principal, Request, evaluate};

use crate::model::is_empty;
use crate::scope::{ACCOUNT, Scope, split};

const SID: &str = "DeclaredSubscriptions";
const SNS: &str = "sns.amazonaws.com";

/// Returns the elements of a list, treating any other value as a list of one element.
pub(crate) fn one_or_more(value: &Value) -> &[Value] {
    match value {
        Value::Null => &[],
        Value::Array(elements) => elements,
        other => std::slice::from_ref(other),
    }
}

/// Returns the topics in the statement for declared subscriptions.
pub(crate) fn granted_topics(policy: &Value) -> BTreeSet<String> {
    let statements = one_or_more(&policy["Statement"])
        .iter()
        .filter(|it| it["Sid"] == SID);
    let topics =
        statements.flat_map(|it| one_or_more(&it["Condition"]["ArnEquals"]["aws:SourceArn"]));
    topics
        .filter_map(Value::as_str)
        .map(str::to_owned)
        .collect()
}

/// Returns a policy whose statement for declared subscriptions lists exactly `topics`. The result is
/// null if no statement is left.
pub(crate) fn with_topics(policy: &Value, queue_arn: &str, topics: &BTreeSet<String>) -> Value {
    if granted_topics(policy) == *topics {
        return policy.clone();
    }
    let mut statements = one_or_more(&policy["Statement"]).to_vec();
    statements.retain(|it| it["Sid"] != SID);
    if !topics.is_empty() {
        statements.push(json!({
            "Sid": SID,
            "Effect": "Allow",
            "Principal": {"Service": SNS},
            "Action": "sqs:SendMessage",
            "Resource": queue_arn,
            "Condition": {"ArnEquals": {"aws:SourceArn": topics}},
        }));
    }
    let mut policy = match policy {
        _ if statements.is_empty() => return Value::Null,
        Value::Object(_) if !is_empty(policy) => policy.clone(),
        _ => json!({"Version": "2012-10-17"}),
    };
    policy["Statement"] = statements.into();
    policy
}

/// Returns `true` if a queue's policy already lets a topic send to the queue.
pub(crate) fn allows_topic(policy: &Value, queue_arn: &str, topic_arn: &str) -> bool {
    let Ok(policy) = Policy::parse(&policy.to_string(), PolicyKind::Resource) else {
        return false;
    };
    let account = split(queue_arn).map_or("", |[_, _, _, account, _]| account);
    let identity = Identity::Service {
        name: SNS.to_owned(),
        source_arn: topic_arn.to_owned(),
        source_account: account.to_owned(),
    };
    let decision = evaluate(&Request {
        principal: &Principal::without_policies(String::new(), identity),
        action: "sqs:SendMessage",
        resource: queue_arn,
        resource_account: account,
        resource_policy: Some(&policy),
        keys: &(),
    });
    matches!(decision, PolicyDecision::Allowed(_))
}

/// Returns the portable form of the policy that SNS gives to a new topic.
pub(crate) fn topic_default(topic: &str) -> Value {
    let actions = [
        "GetTopicAttributes",
        "SetTopicAttributes",
        "AddPermission",
        "RemovePermission",
        "DeleteTopic",
        "Subscribe",
        "ListSubscriptionsByTopic",
        "Publish",
    ];
    json!({"Version": "2008-10-17", "Id": "__default_policy_ID", "Statement": [{
        "Sid": "__default_statement_ID",
        "Effect": "Allow",
        "Principal": {"AWS": "*"},
        "Action": actions.map(|action| format!("SNS:{action}")),
        "Resource": Scope::unknown().arn("sns", topic),
        "Condition": {"StringEquals": {"AWS:SourceOwner": ACCOUNT}},
    }]})
}

/// Returns the ARNs that a policy names as principals.
pub(crate) fn principals(policy: &Value) -> impl Iterator<Item = &str> {
    let statements = one_or_more(&policy["Statement"]).iter();
    let named = statements.flat_map(|it| [&it["Principal"]["AWS"], &it["NotPrincipal"]["AWS"]]);
    named.flat_map(one_or_more).filter_map(Value::as_str)
}

/// Removes the differences in notation that services introduce when they store an access policy.
pub(crate) fn canonical(value: &Value) -> Value {
    match value {
        Value::Array(elements) => {
            let mut elements = Vec::from_iter(elements.iter().map(canonical));
            elements.sort_by_cached_key(Value::to_string);
            elements.dedup();
            match elements.len() {
                1 => elements.remove(0),
                _ => elements.into(),
            }
        }
        Value::Object(members) => members
            .iter()
            .map(|(key, it)| (key.clone(), canonical(it)))
            .collect(),
        Value::String(text) => match split(text) {
            Some([_, "iam", "", account, "root"]) => account.into(),
            _ => value.clone(),
        },
        other => other.to_string().into(),
    }
}
