use std::sync::Arc;

use crate::Policy;
use crate::caller::{Caller, Identity};
use crate::condition::Effect;

/// The caller of a request, together with all of its attached policies.
#[derive(Clone, Debug)]
pub struct Principal {
    /// The 12-digit account ID. Empty for anonymous callers and services.
    pub account: String,
    pub identity: Identity,
    /// The principal's tags, which policies can reference as `aws:PrincipalTag/<key>`.
    pub tags: Vec<(String, String)>,
    /// The keys of the session tags that are marked as transitive. If this session assumes another
    /// role, the new session inherits these tags.
    pub transitive_tag_keys: Vec<String>,
    /// The source identity of a role session (`aws:SourceIdentity`).
    pub source_identity: Option<String>,
    /// The time at which temporary credentials were issued, in milliseconds since the Unix epoch.
    /// This is `None` for long-term access keys.
    pub token_issued_at_ms: Option<u64>,
    /// The identity-based policies, both inline and managed.
    pub policies: Vec<AttachedPolicy>,
    pub boundary: Option<AttachedPolicy>,
    /// The session policies that were passed when the session was created. If this is `None`, the
    /// session is not restricted. An empty list, by contrast, allows nothing.
    pub session_policies: Option<Vec<AttachedPolicy>>,
}

#[derive(Clone, Debug)]
pub struct AttachedPolicy {
    /// The ARN of a managed policy or the name of an inline policy.
    pub name: String,
    pub is_managed: bool,
    pub policy: Arc<Policy>,
}

impl Principal {
    pub fn anonymous() -> Principal {
        Principal::without_policies(String::new(), Identity::Anonymous)
    }

    pub fn root(account: &str) -> Principal {
        Principal::without_policies(account.to_owned(), Identity::Root)
    }

    pub fn without_policies(account: String, identity: Identity) -> Principal {
        Principal {
            account,
            identity,
            tags: Vec::new(),
            transitive_tag_keys: Vec::new(),
            source_identity: None,
            token_issued_at_ms: None,
            policies: Vec::new(),
            boundary: None,
            session_policies: None,
        }
    }

    pub(crate) fn caller(&self) -> Caller<'_> {
        Caller {
            account: &self.account,
            identity: &self.identity,
            tags: &self.tags,
            source_identity: self.source_identity.as_deref(),
            token_issued_at_ms: self.token_issued_at_ms,
            has_boundary: self.boundary.is_some(),
        }
    }

    /// Returns the name used in access denied messages. This is the principal's ARN, a service
    /// name, or `anonymous`.
    pub fn arn(&self) -> String {
        self.caller().arn()
    }

    /// Returns `true` if any of the principal's own policies has a `Deny` statement.
    pub fn has_denials(&self) -> bool {
        let limits = self
            .boundary
            .iter()
            .chain(self.session_policies.iter().flatten());
        let policies = self.policies.iter().chain(limits);
        let mut statements = policies.flat_map(|it| it.policy.statements());
        statements.any(|it| it.effect == Effect::Deny)
    }

    /// Returns the ARN of the resource on whose behalf a service principal acts.
    pub fn source_arn(&self) -> Option<&str> {
        match &self.identity {
            Identity::Service { source_arn, .. } => Some(source_arn),
            _ => None,
        }
    }

    /// Returns the value of `aws:userid`. For a role session, this is the role ID and the session
    /// name, separated by a colon.
    pub fn unique_id(&self) -> String {
        self.caller().unique_id()
    }
}
