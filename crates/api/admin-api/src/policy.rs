//! `GET /policy/explain`: whether somebody may do something, and which statement decides.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Explanation {
    #[serde(rename = "verdict")]
    pub decision: ShownDecision,
    /// As refusals name him: an ARN, or `anonymous`.
    pub principal: String,
    /// The permission that the action needs.
    pub action: String,
    pub resource: String,
    /// What a refused client is told.
    #[serde(rename = "refusal")]
    pub denial: Option<String>,
    /// `None`: no statement is about it. The root of an account needs none that allows.
    pub decided_by: Option<DecidingStatement>,
    /// Keys that conditions ask for, and that nobody set. Requests may have them.
    pub missing_keys: Vec<String>,
    /// Keys that were set and that no condition asked for.
    pub unused_keys: Vec<String>,
    /// `open`, `prepared` or `closed`: only a closed cluster acts by its verdicts.
    pub access: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ShownDecision {
    Allowed,
    /// A statement denies it, whatever others allow.
    Denied,
    /// No statement allows it that would have to.
    NotAllowed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DecidingStatement {
    /// For example `identity-based policy`.
    pub policy_type: String,
    /// The ARN of a managed policy, the name of an inline one; `None` for the queue's own.
    pub policy: Option<String>,
    pub sid: Option<String>,
}
