//! Types for the `/access` endpoint. It is used to enable authentication, and to find out
//! beforehand which clients would be denied.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::functions::Trigger;

/// The body of `POST /access`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "step")]
pub enum AccessStep {
    /// Creates the root access keys if they do not exist yet. SQS requests are still accepted
    /// without valid credentials.
    Prepare,
    /// Adds the policies and roles that the denied subscriptions and schedules need. It changes no
    /// `Deny` statement or trust policy, and requires the `prepare` step.
    Grant,
    /// Enables authentication. The `prepare` step must have been completed.
    Enable,
    /// Creates another root access key. If the account already has two, the older key is deleted.
    NewRootKey {
        /// The 12-digit ID of the account.
        account: String,
    },
}

/// The response to `POST /access`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RootKeys {
    /// The root access keys that this request created.
    pub root_keys: Vec<RootKey>,
}

/// A newly created access key for an account's root user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RootKey {
    /// The ID of the account.
    pub account: String,
    /// The access key ID.
    pub access_key_id: String,
    /// The secret access key. It cannot be retrieved again.
    pub secret_access_key: String,
}

/// The cluster's authentication mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Authentication {
    /// No access keys exist, and requests are not authenticated.
    Disabled,
    /// Access keys exist, but SQS requests are still accepted without valid credentials.
    Prepared,
    /// Every request is authenticated and authorized.
    Enabled,
}

/// The response to `GET /access`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AccessReport {
    /// The cluster's authentication mode.
    pub authentication: Authentication,
    /// Requests that succeeded but would be denied with authentication enabled, most recent first.
    pub denials: Vec<DeniedRequest>,
    /// Queue policy statements that grant access to everyone, including anonymous callers.
    pub public_policies: Vec<QueueStatement>,
    /// Queue policy statements that grant access to any caller that meets a condition, such as a
    /// source address.
    pub conditional_policies: Vec<QueueStatement>,
    /// Topic policy statements that grant access to every account in the cluster.
    pub public_topic_policies: Vec<TopicStatement>,
    /// Subscriptions that cannot deliver messages while authentication is enabled. Their messages
    /// are dropped or sent to a dead-letter queue.
    pub denied_subscriptions: Vec<DeniedSubscription>,
    /// Schedules whose runs or dead letters are denied while authentication is enabled. One schedule
    /// stands for all those with the same role and target. At most 1,000 schedules are examined,
    /// starting with one for each combination of a group, a role and a target.
    pub denied_schedules: Vec<DeniedSchedule>,
    /// The event source mappings that stop while authentication is enabled, with the reason for each,
    /// keyed by UUID.
    #[serde(default)]
    pub denied_mappings: BTreeMap<String, String>,
    /// The event source mappings and `lambda` subscriptions. They keep running after authentication
    /// is enabled, except for the `denied_mappings`.
    pub triggers: Vec<Trigger>,
    /// The IDs of each account's root access keys, starting with the older one.
    #[serde(default)]
    pub root_key_ids: BTreeMap<String, Vec<String>>,
    /// The IDs of the members that did not respond. Requests that these members handled are not
    /// included in `denials`.
    pub unreachable_nodes: Vec<String>,
}

/// A group of similar requests that would have been denied if authentication had been enabled.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DeniedRequest {
    /// The access key ID that the client sent.
    pub access_key_id: String,
    /// The client's IP address.
    pub source_address: String,
    /// The requested action. Empty if the request would be denied because of its credentials,
    /// regardless of the action.
    pub action: String,
    /// The resource that the request accessed.
    pub resource: String,
    /// The reason for the denial.
    pub reason: String,
    /// The number of such requests.
    pub count: u64,
    /// The time of the most recent request, in milliseconds since the Unix epoch.
    pub last_at_ms: u64,
}

/// A statement in a queue's policy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct QueueStatement {
    /// The ARN of the queue.
    pub queue: String,
    /// The statement's `Sid`, or its position in the policy if it has no `Sid`.
    pub statement: String,
}

/// A statement in a topic's policy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TopicStatement {
    /// The ARN of the topic.
    pub topic: String,
    /// The statement's `Sid`, or its position in the policy if it has no `Sid`.
    pub statement: String,
}

/// A subscription that cannot deliver messages, because the queue's policy does not allow the topic
/// to call `sqs:SendMessage`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DeniedSubscription {
    /// The ARN of the subscription.
    pub subscription: String,
    /// The ARN of the topic.
    pub topic: String,
    /// The ARN of the queue whose policy denies the delivery.
    pub queue: String,
    /// Whether `queue` is the subscription's dead-letter queue rather than its endpoint.
    pub is_dead_letter_queue: bool,
}

/// A schedule whose role is missing or may not send to the target.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DeniedSchedule {
    /// The ARN of the schedule.
    pub schedule: String,
    /// The ARN of its role.
    #[serde(default)]
    pub role: String,
    /// The ARN of its target or its dead-letter queue.
    #[serde(default)]
    pub target: String,
    /// The error with which its runs fail.
    pub reason: String,
}

/// Returns the policy of `queue` with a statement that allows `topics` to send to it, or `None` if it
/// already has that statement. `topics` is an ARN or a list of ARNs.
pub fn grant_topics(mut policy: Value, queue: &str, topics: &Value) -> Option<String> {
    let statement = json!({
        "Effect": "Allow",
        "Principal": {"Service": "sns.amazonaws.com"},
        "Action": "sqs:SendMessage",
        "Resource": queue,
        "Condition": {"ArnEquals": {"aws:SourceArn": topics}},
    });
    if !policy.is_object() {
        policy = json!({"Version": "2012-10-17"});
    }
    let statements = match policy["Statement"].take() {
        Value::Array(statements) => statements,
        Value::Null => Vec::new(),
        single => vec![single],
    };
    let is_new = !statements.contains(&statement);
    policy["Statement"] = statements.into_iter().chain([statement]).collect();
    is_new.then(|| policy.to_string())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::collections::BTreeSet;

    use squorum_types::Random;

    use super::*;

    #[test]
    fn grants_keep_the_policy_and_add_each_topic_once() {
        let own = json!({"Sid": "Own", "Effect": "Deny"});
        for seed in 0..100 {
            let (mut random, mut granted) = (Random::new(seed), BTreeSet::new());
            let statements = [own.clone(), json!([own])];
            let mut policy = json!({"Id": "a", "Statement": statements[seed as usize % 2]});
            for _ in 0..10 {
                let topic = random.below(5);
                let new = grant_topics(policy.clone(), "queue", &json!(topic));
                assert_eq!(new.is_some(), granted.insert(topic), "seed {seed}");
                policy = new.map_or(policy, |it| serde_json::from_str(&it).unwrap());
            }
            let statements = policy["Statement"].as_array().unwrap();
            assert_eq!((&policy["Id"], &statements[0]), (&json!("a"), &own));
            assert_eq!(statements.len(), granted.len() + 1, "seed {seed}");
        }
    }
}
