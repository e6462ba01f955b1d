//! Types for the routes that return the last hour of one queue or of all queues.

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
}
