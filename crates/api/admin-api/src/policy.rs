//! Types for `GET /policy/explain`, which evaluates policies for a simulated request.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::access::Authentication;

/// The response to `GET /policy/explain`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Explanation {
    /// The result of evaluating the policies.
    pub decision: Decision,
    /// The caller's ARN, or `anonymous`.
    pub principal: String,
    /// The permission that the action requires.
    pub action: String,
    /// The ARN of the resource.
    pub resource: String,
    /// The error message that the client would receive. Null if the request is allowed.
    pub denial_message: Option<String>,
    /// The statement that allowed or denied the request. Null if no statement applies. This can
    /// happen even for an allowed request, because an account's root user does not need an `Allow`
    /// statement.
    pub decided_by: Option<DecidingStatement>,
    /// Condition keys that appear in a policy but were not set in the simulated request. If a real
    /// request sets these keys, the decision may be different.
    pub missing_keys: Vec<String>,
    /// Condition keys that were set in the simulated request but were not tested by any policy.
    pub unused_keys: Vec<String>,
    /// The cluster's authentication mode. Decisions are enforced only when it is `enabled`.
    pub authentication: Authentication,
}

/// The result of evaluating the policies that apply to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Decision {
    /// The request is allowed.
    Allowed,
    /// The request is denied because it matches a `Deny` statement. A `Deny` overrides any `Allow`.
    Denied,
    /// The request is denied because a required `Allow` statement is missing.
    NotAllowed,
}

/// The policy statement that determined a decision.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DecidingStatement {
    /// The type of the policy, such as `identity-based policy`.
    pub policy_type: String,
    /// The ARN of a managed policy or the name of an inline policy. Null if the statement is in the
    /// queue's or topic's own policy.
    pub policy: Option<String>,
    /// The statement's `Sid`, if it has one.
    pub sid: Option<String>,
}
