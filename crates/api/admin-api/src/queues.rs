//! Types for `/queues`, which reports message counts, recent activity and problems for each queue.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use clap::ValueEnum;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use squorum_types::{AccountId, Region};

use crate::functions::TriggerDetails;
use crate::problems::{Diagnosis, Problem};

/// Valid values of the `limit` parameter.
pub const LIMIT: RangeInclusive<usize> = 1..=10_000;
/// Default value of the `limit` parameter.
pub const LIMIT_DEFAULT: usize = 20;

/// The response to `GET /queues`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct QueueList {
    /// The first `limit` queues in the requested order.
    pub queues: Vec<QueueSummary>,
    /// The total number of queues that match the filters, including any that are not listed.
    pub queue_count: usize,
    /// The number of matching queues that have a problem.
    pub problem_count: usize,
    /// The IDs of the members that did not respond. Requests that these members handled are not
    /// included in the activity counts.
    pub unreachable_nodes: Vec<String>,
    /// The shards of which no replica responded. Their messages are missing from the counts.
    pub uncounted_shards: Vec<u16>,
    /// The sums over all matching queues.
    pub totals: QueueTotals,
    /// The reason that the node cannot confirm this response, which may then be out of date.
    /// Omitted if the response is current.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stale: Option<String>,
}

/// The message counts and rates of several queues together.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct QueueTotals {
    /// The number of visible messages.
    pub visible: u64,
    /// The number of messages in flight.
    pub in_flight: u64,
    /// The number of delayed messages.
    pub delayed: u64,
    /// The number of messages sent in the last minute.
    pub sent_last_minute: u64,
    /// The number of messages received in the last minute.
    pub received_last_minute: u64,
    /// The number of messages deleted in the last minute.
    pub deleted_last_minute: u64,
}

/// The message counts and recent activity of a queue.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct QueueSummary {
    /// The name of the queue.
    pub name: String,
    /// The ID of the account that owns the queue.
    pub account: String,
    /// The region of the queue.
    pub region: String,
    /// The queue's most serious problem. Null if none is known.
    pub problem: Option<Problem>,
    /// All problems of the queue, most serious first.
    pub problems: Vec<Diagnosis>,
    /// The number of messages that are available to be received.
    pub visible: u64,
    /// The number of messages that have been received but not yet deleted.
    pub in_flight: u64,
    /// The number of messages whose delay or retry delay has not yet elapsed.
    pub delayed: u64,
    /// The queue's shards of which no replica responded. Their messages are missing from the counts.
    /// Omitted if there are none, and in lists, which report them once for all queues.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uncounted_shards: Option<Vec<u16>>,
    /// The age of the oldest message that has not been deleted. Null if the queue is empty.
    pub oldest_age_seconds: Option<u64>,
    /// Recent send activity.
    pub sent: Activity,
    /// Recent receive activity.
    pub received: Activity,
    /// Recent delete activity.
    pub deleted: Activity,
    /// The number of messages that were moved to the dead-letter queue in the last hour.
    pub dead_letters_last_hour: u64,
    /// The name of the queue's dead-letter queue. Null if the queue has no redrive policy.
    pub dead_letter_queue: Option<String>,
    /// Whether another queue or a subscription uses this queue as its dead-letter queue.
    pub is_dead_letter_queue: bool,
    /// The delivery controls that are in effect, such as `"max-rate": "14/s"`. Each key is the name
    /// of a tag without the prefix `squorum:control:`. A pause that has ended is not listed. Omitted
    /// if there are none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub controls: BTreeMap<String, String>,
    /// The number of messages in the queue at up to 60 regular intervals during the last hour, oldest
    /// first. An element is null if nothing was recorded. Omitted unless the request sets `trends`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trend: Option<Vec<Option<u64>>>,
    /// The reason that the node cannot confirm this response, which may then be out of date.
    /// Omitted if the response is current.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stale: Option<String>,
}

impl QueueSummary {
    /// Returns the summary of an empty queue with no activity.
    pub fn empty(name: &str, account: &str, region: &str) -> QueueSummary {
        QueueSummary {
            name: name.to_owned(),
            account: account.to_owned(),
            region: region.to_owned(),
            ..QueueSummary::default()
        }
    }

    /// Returns `true` if the queue contains a message in any state.
    pub fn has_messages(&self) -> bool {
        self.visible + self.in_flight + self.delayed > 0
    }

    /// Returns `ACCOUNT/REGION/NAME`, or just the name if the account and region are the defaults.
    pub fn display_name(&self) -> String {
        let (account, region) = (self.account.as_str(), self.region.as_str());
        match (account, region) {
            (AccountId::DEFAULT, Region::DEFAULT) => self.name.clone(),
            _ => format!("{account}/{region}/{}", self.name),
        }
    }
}

/// Statistics about a queue's recent sends, receives or deletes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Activity {
    /// The number of messages in the last minute.
    pub messages_last_minute: u64,
    /// The most recent request. Null if there has been none since the nodes started.
    pub last: Option<LastRequest>,
}

/// The time and origin of the most recent send, receive or delete request for a queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LastRequest {
    /// The number of seconds since the request.
    pub seconds_ago: u64,
    /// The client's IP address.
    pub address: String,
    /// The principal that made the request.
    pub principal: String,
}

/// The response to `GET /queues/{account}/{name}/clients`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct QueueClients {
    /// The clients that send messages, busiest first.
    pub senders: Vec<Client>,
    /// The clients that receive messages, busiest first.
    pub receivers: Vec<Client>,
    /// The reason that the node cannot confirm this response, which may then be out of date.
    /// Omitted if the response is current.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stale: Option<String>,
}

/// The recent activity of one principal at one address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Client {
    /// The principal that made the requests.
    pub principal: String,
    /// The client's IP address.
    pub address: String,
    /// The approximate number of messages in the last minute.
    pub messages_last_minute: u64,
    /// The number of seconds since the client's most recent request.
    pub last_seconds_ago: u64,
}

/// The response to `GET /queues/{account}/{name}/links`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct QueueLinks {
    /// The ARN of the queue's dead-letter queue. Null if the queue has no redrive policy.
    pub dead_letter_queue: Option<String>,
    /// The ARNs of up to 1,000 queues that use this queue as their dead-letter queue.
    pub dead_letter_sources: Vec<String>,
    /// Up to 1,000 subscriptions that use this queue as their dead-letter queue.
    pub dead_letter_subscriptions: Vec<QueueSubscription>,
    /// Up to 1,000 subscriptions that deliver to the queue.
    pub subscriptions: Vec<QueueSubscription>,
    /// The event source mappings that receive from the queue.
    pub mappings: Vec<TriggerDetails>,
}

/// A subscription that is connected to a queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct QueueSubscription {
    /// The ARN of the subscription.
    pub arn: String,
    /// The ARN of the topic.
    pub topic: String,
}

/// The sort order of `GET /queues`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Order {
    /// Most serious problem first
    #[default]
    Problem,
    /// Oldest message first
    Age,
    /// Largest number of messages first
    Size,
    /// Busiest first, based on the messages sent, received and deleted in the last minute
    Traffic,
    /// Alphabetically by name
    Name,
}

impl Order {
    /// Returns the value to send in the `order` query parameter.
    pub fn parameter(self) -> &'static str {
        match self {
            Order::Problem => "problem",
            Order::Age => "age",
            Order::Size => "size",
            Order::Traffic => "traffic",
            Order::Name => "name",
        }
    }
}
