//! Types for `POST /topics/{account}/{name}/match`, which tests a message against the filter
//! policies of a topic's subscriptions.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::topics::SubscriptionProblem;

/// The body of `POST /topics/{account}/{name}/match`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MatchRequest {
    /// The message body.
    pub message: String,
    /// The message attributes, by name.
    #[serde(default)]
    pub attributes: BTreeMap<String, MatchAttribute>,
}

/// A message attribute, as in the SNS `Publish` action.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct MatchAttribute {
    /// The type, such as `String`, `String.Array`, `Number` or `Binary`.
    pub data_type: String,
    /// The value of any attribute that is not binary.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub string_value: Option<String>,
    /// The value of a binary attribute, in Base64.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub binary_value: Option<String>,
}

/// The response to `POST /topics/{account}/{name}/match`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TopicMatches {
    /// The topic's subscriptions, sorted by endpoint.
    pub subscriptions: Vec<SubscriptionMatch>,
}

/// The result for one subscription.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SubscriptionMatch {
    /// The ARN of the subscription.
    pub arn: String,
    /// The ARN of the subscribed queue or function, or the URL. Secrets are shown as `****`.
    pub endpoint: String,
    /// Whether the subscription is confirmed and its filter policy, if any, accepts the message.
    pub matches: bool,
    /// The reason that messages cannot be delivered, even if they match. Null if delivery works.
    pub problem: Option<SubscriptionProblem>,
}
