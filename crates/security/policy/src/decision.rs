use std::borrow::Cow;
use std::fmt;

use crate::Request;
use crate::action::{assumes_role, permission, sqs};

/// What comes of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PolicyDecision {
    /// `None`: the account's root may do everything that nobody denies.
    Allowed(Option<Reason>),
    /// A statement denies it.
    Denied(Reason),
    /// No statement of policies of this type allows it.
    NotAllowed(PolicyType),
}

/// The statement that decides.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reason {
    pub policy_type: PolicyType,
    /// The ARN of a managed policy, the name of an inline one; `None` for the resource's own.
    pub policy: Option<String>,
    pub is_managed: bool,
    pub sid: Option<String>,
    /// The position of the statement in its policy, from 0.
    pub statement_index: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PolicyType {
    Identity,
    Resource,
    Boundary,
    Session,
}

impl PolicyType {
    pub const fn as_str(self) -> &'static str {
        match self {
            PolicyType::Identity => "identity-based policy",
            PolicyType::Resource => "resource-based policy",
            PolicyType::Boundary => "permissions boundary",
            PolicyType::Session => "session policy",
        }
    }

    const fn article(self) -> &'static str {
        match self {
            PolicyType::Identity => "an",
            _ => "a",
        }
    }
}

impl PolicyDecision {
    pub fn is_allowed(&self) -> bool {
        matches!(self, PolicyDecision::Allowed(_))
    }

    /// The whole error that a refused client gets, as AWS words it; empty if the request is allowed.
    pub fn rejection(&self, request: &Request<'_>) -> String {
        if self.is_allowed() {
            return String::new();
        }
        let caller = request.principal.arn();
        let action = written(request.action);
        let resource = request.resource;
        let because = match assumes_role(request.action) {
            // No reason: it would tell strangers whom a role trusts.
            true => String::new(),
            false => format!(" {}", self.because(request.action)),
        };
        format!(
            "User: {caller} is not authorized to perform: {action} on resource: {resource}{because}"
        )
    }

    /// Why it is refused, as AWS ends its error; empty if it is not.
    pub fn because(&self, action: &str) -> impl fmt::Display {
        match self {
            PolicyDecision::Allowed(_) => String::new(),
            PolicyDecision::Denied(reason) => {
                let policy_type = reason.policy_type;
                let (article, name) = (policy_type.article(), policy_type.as_str());
                let managed = reason.policy.as_ref().filter(|_| reason.is_managed);
                let managed = managed.map(|arn| format!(": {arn}")).unwrap_or_default();
                format!("with an explicit deny in {article} {name}{managed}")
            }
            PolicyDecision::NotAllowed(policy_type) => {
                let (name, action) = (policy_type.as_str(), written(action));
                format!("because no {name} allows the {action} action")
            }
        }
    }
}

/// An action as refusals name it: the permission that is missing, which SQS writes in lower case.
fn written(action: &str) -> Cow<'_, str> {
    let action = permission(action);
    match sqs(action) {
        Some(_) => Cow::Owned(action.to_ascii_lowercase()),
        None => Cow::Borrowed(action),
    }
}
