//! Topics and their subscriptions, as the admin port shows them.

use serde::{Deserialize, Serialize};

/// A page, in the order of ARNs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ShownTopics {
    pub topics: Vec<TopicSummary>,
    /// The `after` of the next page; absent on the last one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TopicSummary {
    pub arn: String,
    pub subscriptions: usize,
    /// Those whose queues get nothing.
    pub troubled: usize,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ShownTopic {
    pub arn: String,
    pub subscriptions: Vec<ShownSubscription>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ShownSubscription {
    pub arn: String,
    /// ARNs.
    pub queue: String,
    pub dead_letter_queue: Option<String>,
    pub raw: bool,
    /// `MessageAttributes` or `MessageBody`, if there is a filter policy.
    pub filter_scope: Option<String>,
    pub trouble: Option<SubscriptionTrouble>,
}

/// Why a queue gets nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SubscriptionTrouble {
    Unconfirmed,
    NoQueue,
    Forbidden,
    NoKey,
}

impl SubscriptionTrouble {
    pub fn text(self) -> &'static str {
        match self {
            SubscriptionTrouble::Unconfirmed => "not confirmed",
            SubscriptionTrouble::NoQueue => "the queue does not exist",
            SubscriptionTrouble::Forbidden => "the queue's policy does not let the topic send",
            SubscriptionTrouble::NoKey => {
                "the KMS does not provide the queue's key; see the node's log"
            }
        }
    }
}
