use std::net::IpAddr;

use serde_json::Value;
use squorum_policy::{PolicyDecision, PolicyType};

use crate::UserIdentity;

/// A request that was answered.
#[derive(Clone, Debug)]
pub struct Event<'a> {
    /// When it was answered, in milliseconds since the Unix epoch.
    pub time_ms: u64,
    /// A UUID of its own.
    pub event_id: &'a str,
    pub request_id: &'a str,
    /// As in the scope of a signature: `sqs`, `iam`, `sts`; `squorum` for the admin port.
    pub service: &'a str,
    /// For example `CreateQueue`.
    pub action: &'a str,
    pub region: &'a str,
    /// `None`: the server itself made the request.
    pub source_address: Option<IpAddr>,
    /// The name of the listener or the endpoint that it came through.
    pub endpoint: Option<&'a str>,
    pub user_agent: Option<&'a str>,
    pub identity: UserIdentity<'a>,
    /// The decoded parameters. The log hides their secrets.
    pub parameters: Option<Value>,
    /// Only of actions that change something. The log hides its secrets, too.
    pub response: Option<Value>,
    pub error: Option<EventError<'a>>,
    pub decided_by: Option<AuditedDecision<'a>>,
    /// The resources that were authorized or denied, in that order.
    pub resources: &'a [Resource],
    /// The account that the request was about.
    pub account: &'a str,
    pub is_read_only: bool,
    /// It was about messages: sent, received, deleted. Everything else is management.
    pub is_data: bool,
}

/// Why a request failed, as the client was told.
#[derive(Clone, Copy, Debug)]
pub struct EventError<'a> {
    pub code: &'a str,
    pub message: &'a str,
}

/// What a request acted on.
#[derive(Clone, Debug)]
pub struct Resource {
    pub arn: String,
    pub account: String,
    /// For example `AWS::SQS::Queue`.
    pub resource_type: &'static str,
}

/// What settled whether a request was allowed.
#[derive(Clone, Copy, Debug)]
pub struct AuditedDecision<'a> {
    pub policy_type: PolicyType,
    /// The ARN of a managed policy, the name of an inline one; `None` for a resource's own policy, and where no
    /// policy of this type allowed the request.
    pub policy: Option<&'a str>,
    /// The `Sid` of the statement.
    pub statement: Option<&'a str>,
}

impl<'a> AuditedDecision<'a> {
    /// `None`: nobody had to be asked.
    pub fn of(decision: &'a PolicyDecision) -> Option<AuditedDecision<'a>> {
        let reason = match decision {
            PolicyDecision::Allowed(reason) => reason.as_ref()?,
            PolicyDecision::Denied(reason) => reason,
            PolicyDecision::NotAllowed(policy_type) => {
                return Some(AuditedDecision {
                    policy_type: *policy_type,
                    policy: None,
                    statement: None,
                });
            }
        };
        Some(AuditedDecision {
            policy_type: reason.policy_type,
            policy: reason.policy.as_deref(),
            statement: reason.sid.as_deref(),
        })
    }
}
