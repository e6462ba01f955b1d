//! Types for the routes that return the last hour of queues, topics and functions.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Samples at regular intervals, oldest first. All arrays have the same length. An element is null
/// if the node recorded nothing at that time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct History {
    /// The time of the first sample, in milliseconds since the Unix epoch.
    pub start_ms: u64,
    /// The interval between samples, either 10 or 60.
    pub step_seconds: u64,
    /// The number of visible messages.
    pub visible: Vec<Option<u32>>,
    /// The number of messages in flight.
    pub in_flight: Vec<Option<u32>>,
    /// The number of delayed messages.
    pub delayed: Vec<Option<u32>>,
    /// The age of the oldest message, or 0 if there was none.
    pub oldest_age_seconds: Vec<Option<u32>>,
    /// The number of messages sent during the interval.
    pub sent: Vec<Option<u32>>,
    /// The number of messages received during the interval.
    pub received: Vec<Option<u32>>,
    /// The number of messages deleted during the interval.
    pub deleted: Vec<Option<u32>>,
    /// The reason that the node cannot confirm this response, which may then be out of date.
    /// Omitted if the response is current.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stale: Option<String>,
}

/// The outcomes of the messages of a topic or a function at regular intervals, oldest first. All
/// arrays have the same length. See `Outcomes` for their meaning.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OutcomeHistory {
    /// The time of the first sample, in milliseconds since the Unix epoch.
    pub start_ms: u64,
    /// The interval between samples.
    pub step_seconds: u64,
    /// The number of messages published during the interval.
    pub published: Vec<u64>,
    /// The number of messages delivered during the interval.
    pub delivered: Vec<u64>,
    /// The number of messages filtered out during the interval.
    pub filtered: Vec<u64>,
    /// The number of failed deliveries during the interval.
    pub failed: Vec<u64>,
    /// The number of notifications that became dead letters during the interval.
    pub dead_letters: Vec<u64>,
    /// The number of notifications dropped during the interval.
    pub dropped: Vec<u64>,
}

/// The outcomes of the messages of a topic or a function.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Outcomes {
    /// The number of messages published. Always 0 for a function.
    pub published: u64,
    /// The number of messages that a queue, an endpoint or a function accepted. A published message
    /// counts once for each subscription.
    pub delivered: u64,
    /// The number of messages that did not match a filter.
    pub filtered: u64,
    /// The number of deliveries that failed. Every attempt counts.
    pub failed: u64,
    /// The number of notifications that were sent to a subscription's dead-letter queue.
    pub dead_letters: u64,
    /// The number of notifications that neither the subscriber nor a dead-letter queue accepted.
    pub dropped: u64,
}
