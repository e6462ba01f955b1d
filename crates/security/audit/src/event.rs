use std::net::IpAddr;

use serde_json::Value;
use squorum_policy::{PolicyDecision, PolicyType};

use crate::UserIdentity;

/// A completed request, to be recorded in the audit log.
#[derive(Clone, Debug)]
pub struct Event<'a> {
    /// The time of the response, in milliseconds since the Unix epoch.
    pub time_ms: u64,
    /// A UUID that identifies this event.
    pub event_id: &'a str,
    pub request_id: &'a str,
    /// The service name as it appears in a SigV4 credential scope, such as `sqs`, `iam` or `sts`.
    /// Requests to the admin port use `squorum`.
    pub service: &'a str,
    /// The API action, such as `CreateQueue`.
    pub action: &'a str,
    pub region: &'a str,
    /// The client's IP address, or `None` if the server made the request itself.
    pub source_address: Option<IpAddr>,
    /// The name of the listener or endpoint that received the request.
    pub endpoint: Option<&'a str>,
    pub user_agent: Option<&'a str>,
    pub identity: UserIdentity<'a>,
    /// The decoded request parameters. Secrets are redacted when the event is written.
    pub parameters: Option<Value>,
    /// The response, which is recorded only for actions that modify state. Secrets are redacted
    /// when the event is written.
    pub response: Option<Value>,
    pub error: Option<EventError<'a>>,
    pub decided_by: Option<AuditedDecision<'a>>,
    /// The resources to which access was allowed or denied, in the order they were checked.
    pub resources: &'a [Resource],
    /// The account that the request targeted.
    pub account: &'a str,
    pub is_read_only: bool,
    /// Whether this is a data event, such as sending, receiving or deleting messages. All other
    /// events are management events.
    pub is_data: bool,
    pub detail: Detail,
}

/// Determines how much space an event may take in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// For a request that had no effect. Anyone can send such requests, so they must not be able to
    /// fill the log quickly.
    Brief,
    /// For an authorized request that may have changed something or revealed messages.
    Full,
}

impl Detail {
    /// Returns the maximum size of a line, in bytes.
    pub(crate) const fn line_bytes_max(self) -> usize {
        match self {
            Detail::Brief => 4 * 1024,
            Detail::Full => 128 * 1024,
        }
    }
}

/// The error code and message that were returned to the client.
#[derive(Clone, Copy, Debug)]
pub struct EventError<'a> {
    pub code: &'a str,
    pub message: &'a str,
}

/// A resource that a request accessed.
#[derive(Clone, Debug)]
pub struct Resource {
    pub arn: String,
    pub account: String,
    /// The CloudTrail resource type, such as `AWS::SQS::Queue`.
    pub resource_type: &'static str,
}

/// The policy and statement that determined whether a request was allowed.
#[derive(Clone, Copy, Debug)]
pub struct AuditedDecision<'a> {
    pub policy_type: PolicyType,
    /// The ARN of a managed policy or the name of an inline policy. This is `None` for a
    /// resource-based policy, and for an implicit deny.
    pub policy: Option<&'a str>,
    /// The `Sid` element of the deciding statement.
    pub statement: Option<&'a str>,
}

impl<'a> AuditedDecision<'a> {
    /// Extracts the deciding policy from a decision. Returns `None` if the request was allowed
    /// without any policy, as the root user's requests are.
    pub fn from_decision(decision: &'a PolicyDecision) -> Option<AuditedDecision<'a>> {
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
