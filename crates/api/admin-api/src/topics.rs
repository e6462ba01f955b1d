//! Types for `/topics`, which reports on topics and their subscriptions.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::functions::Delivery;
use crate::history::Outcomes;
use crate::problems::Diagnosis;

/// The response to `GET /topics`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TopicList {
    /// Up to 100 topics, sorted by ARN.
    pub topics: Vec<TopicSummary>,
    /// The value to pass as `after` to fetch the next page. Omitted on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// The subscription counts of a topic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TopicSummary {
    /// The ARN of the topic.
    pub arn: String,
    /// The number of subscriptions.
    pub subscriptions: usize,
    /// The number of subscriptions whose messages cannot be delivered.
    pub failing_subscriptions: usize,
    /// The number of notifications that the subscriptions have recently dropped. Omitted if there
    /// are none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dropped: Option<u64>,
    /// The outcomes of the topic's messages in the last minute.
    pub last_minute: Outcomes,
}

/// The response to `GET /topics/{account}/{name}`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TopicDetails {
    /// The ARN of the topic.
    pub arn: String,
    /// A number that changes whenever the topic or one of its subscriptions is changed.
    #[serde(default)]
    pub revision: u64,
    /// The topic's subscriptions, sorted by endpoint.
    pub subscriptions: Vec<SubscriptionDetails>,
    /// The outcomes of the topic's messages in the last minute.
    pub last_minute: Outcomes,
}

/// The settings and delivery status of a subscription.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SubscriptionDetails {
    /// The ARN of the subscription.
    pub arn: String,
    /// The protocol: `sqs`, `http`, `https` or `lambda`.
    pub protocol: String,
    /// The ARN of the subscribed queue or function, or the URL. Secrets are shown as `****`.
    pub endpoint: String,
    /// The same value as `endpoint`.
    pub queue: String,
    /// The ARN of the subscription's dead-letter queue, if it has one.
    pub dead_letter_queue: Option<String>,
    /// The reason that the dead-letter queue cannot take messages: `no_queue`, `forbidden` or
    /// `no_key`. Null if it can, or if there is none.
    pub dead_letter_problem: Option<SubscriptionProblem>,
    /// Whether raw message delivery is enabled.
    pub raw: bool,
    /// The scope of the filter policy, either `MessageAttributes` or `MessageBody`. Null if the
    /// subscription has no filter policy.
    pub filter_scope: Option<String>,
    /// The reason that messages cannot be delivered. Null if delivery works.
    pub problem: Option<SubscriptionProblem>,
    /// The cause, the start time and the next step if the subscription is failing or has recently
    /// dropped notifications. Otherwise null.
    pub diagnosis: Option<Diagnosis>,
    /// The progress of the deliveries to a URL or a function. Null for a subscribed queue.
    pub delivery: Option<Delivery>,
}

/// A reason that messages cannot be delivered to a subscriber.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum SubscriptionProblem {
    /// The subscription has not been confirmed.
    Unconfirmed,
    /// The queue does not exist.
    NoQueue,
    /// The queue's policy does not allow the topic to send messages.
    Forbidden,
    /// The queue's KMS key is unavailable, or access to it is denied.
    NoKey,
    /// Calls to the URL or function keep failing. See `delivery.last_error`.
    Failing,
    /// The URL or function cannot be called. See `delivery.idle_reason`.
    Idle,
}

impl SubscriptionProblem {
    /// Returns a short description for use in a table.
    pub fn text(self) -> &'static str {
        match self {
            SubscriptionProblem::Unconfirmed => "the subscription is not confirmed",
            SubscriptionProblem::NoQueue => "the queue does not exist",
            SubscriptionProblem::Forbidden => {
                "the queue's policy does not allow the topic to send messages"
            }
            SubscriptionProblem::NoKey => "the queue's KMS key is unavailable; see the node's log",
            SubscriptionProblem::Failing => "calls to the endpoint are failing",
            SubscriptionProblem::Idle => "the endpoint cannot be called",
        }
    }
}
