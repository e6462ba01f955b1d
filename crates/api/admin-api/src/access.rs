//! `/access`: how a cluster stops to take anybody, and who would be refused then.

use serde::{Deserialize, Serialize};

/// What `POST /access` is asked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "step")]
pub enum AccessStep {
    /// Makes root keys, if there are none. SQS still takes anybody.
    Prepare,
    /// From now on every request is judged.
    Close,
    /// One more key for an account's root, in place of the older of two.
    NewRootKey { account: String },
}

/// The answer of `POST /access`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RootKeys {
    /// Told once.
    pub root_keys: Vec<RootKey>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RootKey {
    pub account: String,
    pub access_key_id: String,
    pub secret_access_key: String,
}

/// The answer of `GET /access`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessReport {
    /// `open`, `prepared` or `closed`.
    pub access: String,
    /// Requests that were served and would be refused, the latest first.
    #[serde(rename = "refusals")]
    pub denials: Vec<WouldRefuse>,
    /// Statements of queue policies that let anybody in.
    pub open_policies: Vec<OpenPolicy>,
    /// Those that let anybody in who meets a condition, such as an address.
    pub conditional_policies: Vec<OpenPolicy>,
    /// Statements of topic policies that let any account of the cluster in.
    #[serde(default)]
    pub open_topic_policies: Vec<OpenTopicPolicy>,
    /// Subscriptions whose messages are dropped or dead-lettered once authentication is on.
    #[serde(default)]
    pub denied_subscriptions: Vec<DeniedSubscription>,
    /// Members that did not say whom they have served.
    pub silent_nodes: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WouldRefuse {
    pub access_key_id: String,
    pub source_address: String,
    /// Empty: the signature alone is enough to refuse.
    pub action: String,
    pub resource: String,
    pub reason: String,
    pub count: u64,
    pub last_at_ms: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenPolicy {
    pub queue: String,
    /// The statement's `Sid`, else its place.
    pub statement: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenTopicPolicy {
    pub topic: String,
    /// The statement's `Sid`, or its position if it has none.
    pub statement: String,
}

/// A queue whose policy does not allow `sqs:SendMessage` for a topic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeniedSubscription {
    pub subscription: String,
    pub topic: String,
    pub queue: String,
    /// True if `queue` is the subscription's dead-letter queue.
    pub is_dead_letter_queue: bool,
}
