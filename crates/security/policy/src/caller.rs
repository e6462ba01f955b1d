use crate::WebUser;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Identity {
    /// The caller of an unsigned request.
    Anonymous,
    /// The root user of the account.
    Root,
    User {
        name: String,
        arn: String,
        /// The user's unique ID (`AIDA…`). A user that is deleted and recreated gets a new ID.
        id: String,
    },
    /// A session of an assumed role.
    Session {
        /// The session ARN, in the form `arn:aws:sts::<account>:assumed-role/<role>/<session>`.
        arn: String,
        role_arn: String,
        /// The role's unique ID (`AROA…`).
        role_id: String,
        session: String,
    },
    /// A service principal that acts on behalf of a resource, such as `sns.amazonaws.com` for a
    /// topic.
    Service {
        name: String,
        source_arn: String,
        source_account: String,
    },
    /// The caller of `AssumeRoleWithWebIdentity`. Its account is that of the requested role.
    WebUser(Box<WebUser>),
}

/// The facts about a [`Principal`](crate::Principal) that a statement can test. They do not include
/// its policies.
#[derive(Clone, Copy)]
pub(crate) struct Caller<'a> {
    pub(crate) account: &'a str,
    pub(crate) identity: &'a Identity,
    pub(crate) tags: &'a [(String, String)],
    pub(crate) source_identity: Option<&'a str>,
    pub(crate) token_issued_at_ms: Option<u64>,
    pub(crate) has_boundary: bool,
}

impl Caller<'_> {
    pub(crate) fn arn(self) -> String {
        match self.identity {
            Identity::Anonymous => "anonymous".to_owned(),
            Identity::Root => format!("arn:aws:iam::{}:root", self.account),
            Identity::User { arn, .. } | Identity::Session { arn, .. } => arn.clone(),
            Identity::WebUser(_) => self.unique_id(),
            Identity::Service { name, .. } => name.clone(),
        }
    }

    pub(crate) fn unique_id(self) -> String {
        match self.identity {
            Identity::Anonymous => "anonymous".to_owned(),
            Identity::Root => self.account.to_owned(),
            Identity::User { id, .. } => id.clone(),
            Identity::Session {
                role_id, session, ..
            } => format!("{role_id}:{session}"),
            Identity::WebUser(user) => {
                let provider = user.provider_arn(self.account);
                format!("{provider}:{}:{}", user.audience, user.subject)
            }
            Identity::Service { name, .. } => name.clone(),
        }
    }
}
