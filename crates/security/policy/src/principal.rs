use std::sync::Arc;

use crate::Policy;

/// Who makes a request, with every policy that is attached to him.
#[derive(Clone, Debug)]
pub struct Principal {
    /// Twelve digits; empty if he is anonymous or a service.
    pub account: String,
    pub identity: Identity,
    /// Of the user or the role: `aws:PrincipalTag/…`.
    pub tags: Vec<(String, String)>,
    /// The keys of the session tags that pass to sessions that this one starts.
    pub transitive_tag_keys: Vec<String>,
    /// `aws:SourceIdentity` of a role session.
    pub source_identity: Option<String>,
    /// When the credentials of a session were issued, in milliseconds since the Unix epoch; `None` for lasting keys.
    pub token_issued_at_ms: Option<u64>,
    /// Identity-based policies: inline and managed ones.
    pub policies: Vec<AttachedPolicy>,
    pub boundary: Option<AttachedPolicy>,
    /// What the session was limited to when it began; `None`: to nothing. An empty list limits to nothing, too.
    pub session_policies: Option<Vec<AttachedPolicy>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Identity {
    /// The request has no signature.
    Anonymous,
    /// The account itself.
    Root,
    User {
        name: String,
        arn: String,
        /// `AIDA…`; another one if a user of this name is made anew.
        id: String,
    },
    /// Somebody who has assumed a role.
    Session {
        /// `arn:aws:sts::<account>:assumed-role/<role>/<session>`
        arn: String,
        role_arn: String,
        /// `AROA…`
        role_id: String,
        session: String,
    },
    /// A part of the server that acts for a resource, for example `sns.amazonaws.com` for a topic.
    Service {
        name: String,
        source_arn: String,
        source_account: String,
    },
}

#[derive(Clone, Debug)]
pub struct AttachedPolicy {
    /// The ARN of a managed policy, the name of an inline one.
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

    /// As refusals name him: an ARN, or `anonymous`.
    pub fn arn(&self) -> String {
        match &self.identity {
            Identity::Anonymous => "anonymous".to_owned(),
            Identity::Root => format!("arn:aws:iam::{}:root", self.account),
            Identity::User { arn, .. } | Identity::Session { arn, .. } => arn.clone(),
            Identity::Service { name, .. } => name.clone(),
        }
    }

    /// Returns the ARN of the resource for which a service acts.
    pub fn source_arn(&self) -> Option<&str> {
        match &self.identity {
            Identity::Service { source_arn, .. } => Some(source_arn),
            _ => None,
        }
    }

    /// `aws:userid`: of a session `AROA…:name`.
    pub fn unique_id(&self) -> String {
        match &self.identity {
            Identity::Anonymous => "anonymous".to_owned(),
            Identity::Root => self.account.clone(),
            Identity::User { id, .. } => id.clone(),
            Identity::Session {
                role_id, session, ..
            } => format!("{role_id}:{session}"),
            Identity::Service { name, .. } => name.clone(),
        }
    }
}
