//! Types for `/functions`, which reports on functions and on the queues and topics that invoke them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::history::Outcomes;

/// The response to `GET /functions`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FunctionList {
    /// The functions, starting with those that have a problem.
    pub functions: Vec<FunctionDetails>,
    /// The last time in the past hour at which a node started or stopped responding, in milliseconds
    /// since the Unix epoch. Earlier outcomes may lack that node's share, both in `last_minute` and in
    /// a function's history. Null if there is no such time.
    pub outcomes_complete_since_ms: Option<u64>,
}

/// A function that the responding node defines, or that a mapping or subscription refers to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FunctionDetails {
    /// The name of the function.
    pub name: String,
    /// The function's settings on the responding node. Null if that node does not define it.
    pub settings: Option<FunctionDefinition>,
    /// The mappings and subscriptions that invoke the function, starting with those that have a
    /// problem.
    pub triggers: Vec<TriggerDetails>,
    /// The outcomes of the function's messages in the last minute.
    pub last_minute: Outcomes,
}

/// The settings of a function.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FunctionDefinition {
    /// The URL of the function. Secrets are shown as `****`.
    pub url: String,
    /// The request format: `invoke`, `http` or `sqsd`.
    pub format: String,
    /// The maximum duration of a call, in seconds.
    pub timeout_seconds: u64,
    /// The maximum number of concurrent calls.
    pub concurrency: u32,
}

/// A mapping or subscription that invokes a function.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Trigger {
    /// The kind of trigger.
    pub kind: TriggerKind,
    /// The UUID of the mapping, or the ARN of the subscription.
    pub id: String,
    /// The ARN of the mapping. Null for a subscription.
    pub mapping_arn: Option<String>,
    /// The ARN of the queue or topic that supplies the messages.
    pub source: String,
    /// The ARN of the function, including any qualifier.
    pub function: String,
    /// False if the mapping is disabled. Always true for a subscription.
    pub is_enabled: bool,
}

/// The way in which a function is invoked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum TriggerKind {
    /// An event source mapping of a queue.
    Mapping,
    /// A subscription to a topic.
    Subscription,
}

/// A trigger and the progress of its deliveries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TriggerDetails {
    #[serde(flatten)]
    pub trigger: Trigger,
    /// The progress of the deliveries.
    pub delivery: Delivery,
}

/// The progress of a mapping, or of a subscription whose endpoint is a URL or a function.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Delivery {
    /// Whether messages are being delivered.
    pub state: DeliveryState,
    /// Whether the queue of a mapping is paused. No calls are made then, whatever the state.
    pub is_queue_paused: bool,
    /// The ID of the node that makes the calls, or would if the mapping were enabled. Null if there
    /// is none.
    pub runner: Option<String>,
    /// The number of messages that have not been delivered yet, including those in flight.
    pub backlog: u64,
    /// The age of the oldest message in the backlog, in seconds. Null if there is none.
    pub oldest_age_seconds: Option<u64>,
    /// The number of calls since `counted_since_ms`, including errors and throttles.
    pub calls: u64,
    /// The number of those calls that failed, reported a failed item or found the endpoint
    /// unavailable.
    pub errors: u64,
    /// The number of those calls that the function throttled with HTTP 429.
    pub throttles: u64,
    /// The start of the period that the counts cover, in milliseconds since the Unix epoch. A new
    /// period starts when a runner fails. Null if there is no runner, or it has an older version.
    pub counted_since_ms: Option<u64>,
    /// The most recent failure, which is kept after later calls have succeeded. Null if there has
    /// been none.
    pub last_error: Option<String>,
    /// The time of `last_error`, in milliseconds since the Unix epoch.
    pub last_error_at_ms: Option<u64>,
    /// The time of the first failure since the last success, in milliseconds since the Unix epoch.
    /// Null if the most recent call succeeded.
    pub failing_since_ms: Option<u64>,
    /// The reason that no calls are made. Null unless the state is `idle`.
    pub idle_reason: Option<String>,
}

/// The state of a mapping or subscription. The variants are ordered from worst to best.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum DeliveryState {
    /// At least three consecutive attempts have failed.
    Failing,
    /// No calls can be made, for example because the function is not defined.
    Idle,
    /// No reachable node has reported that it is the runner. This is normal for a few seconds after
    /// a change or a failover.
    Unassigned,
    /// Messages are delivered as they arrive.
    Running,
    /// The mapping is disabled.
    Disabled,
}

impl DeliveryState {
    pub fn as_str(self) -> &'static str {
        match self {
            DeliveryState::Failing => "failing",
            DeliveryState::Idle => "idle",
            DeliveryState::Unassigned => "unassigned",
            DeliveryState::Running => "running",
            DeliveryState::Disabled => "disabled",
        }
    }
}
