//! The `Principal` and `NotPrincipal` elements.

use super::principal_name::PrincipalName;
use crate::caller::{Caller, Identity};
use crate::error::Malformed;
use crate::json::Json;

/// Describes how a statement matched the caller. This determines which other policies must also
/// allow the request. The variants are ordered from least to most specific.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PrincipalMatch {
    /// The statement specifies the caller's account rather than the caller itself. In this case,
    /// the policies in that account determine whether the request is allowed.
    Account,
    /// The statement specifies the role that the caller has assumed.
    Role,
    /// The statement specifies the caller directly, or uses `*`.
    Caller,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Principals {
    everyone: bool,
    /// The accounts, users, roles and sessions listed under `AWS`.
    pub(super) names: Vec<PrincipalName>,
    services: Vec<String>,
    /// The identity providers listed under `Federated`.
    pub(super) providers: Vec<String>,
}

impl Principals {
    pub(super) fn parse(json: &Json) -> Result<Principals, Malformed> {
        let mut principals = Principals::default();
        if let Json::Text(text) = json {
            principals.everyone = &**text == "*";
            let cause =
                || format!(r#"Principal must be "*" or an object such as {{"AWS": {text:?}}}"#);
            let everyone = principals.everyone.then_some(principals);
            return everyone.ok_or_else(|| Malformed::Syntax(cause()));
        }
        for (kind, names) in json.fields()?.iter() {
            for name in names.texts()? {
                let invalid = || Malformed::Principal {
                    kind: kind.to_owned(),
                    name: name.to_owned(),
                };
                match kind {
                    "AWS" if name == "*" => principals.everyone = true,
                    "AWS" => {
                        let name = PrincipalName::parse(name).ok_or_else(invalid)?;
                        principals.names.push(name);
                    }
                    "Service" if name.contains('*') => return Err(invalid()),
                    "Service" => principals.services.push(name.to_owned()),
                    "Federated" => principals.providers.push(name.to_owned()),
                    // Squorum has no principals of this type, so they never match.
                    "CanonicalUser" => {}
                    _ => {
                        return Err(Malformed::Syntax(format!(
                            "unknown principal type {kind:?}"
                        )));
                    }
                }
            }
        }
        Ok(principals)
    }

    /// Checks whether this element matches the caller. If it matches in more than one way, returns
    /// the most specific match.
    pub(super) fn find(&self, caller: Caller<'_>) -> Option<PrincipalMatch> {
        if self.everyone {
            return Some(PrincipalMatch::Caller);
        }
        let named = match caller.identity {
            Identity::Anonymous => return None,
            Identity::WebUser(_) => return self.find_provider(caller),
            Identity::Service { name, .. } => self
                .services
                .contains(name)
                .then_some(PrincipalMatch::Caller),
            Identity::Root => None,
            Identity::User { arn, id, .. } => self.has(arn, id).then_some(PrincipalMatch::Caller),
            Identity::Session {
                arn,
                role_arn,
                role_id,
                ..
            } => {
                if self.has(arn, "") {
                    Some(PrincipalMatch::Caller)
                } else {
                    self.has(role_arn, role_id).then_some(PrincipalMatch::Role)
                }
            }
        };
        named.or_else(|| self.has_account(caller).then_some(PrincipalMatch::Account))
    }

    /// Returns `true` if this `NotPrincipal` element exempts the caller from a `Deny`.
    ///
    /// To exempt a user, the element must list both the user and the user's account. To exempt a
    /// role session, it must list the session, the role and the account.
    pub(super) fn exempts(&self, caller: Caller<'_>) -> bool {
        if self.everyone {
            return true;
        }
        match caller.identity {
            Identity::Anonymous => false,
            Identity::WebUser(_) => self.find_provider(caller).is_some(),
            Identity::Service { name, .. } => self.services.contains(name),
            Identity::Root => self.has_account(caller),
            Identity::User { arn, id, .. } => self.has_account(caller) && self.has(arn, id),
            Identity::Session {
                arn,
                role_arn,
                role_id,
                ..
            } => self.has_account(caller) && self.has(role_arn, role_id) && self.has(arn, ""),
        }
    }

    /// Checks whether `Federated` lists the provider of the caller's token.
    pub(super) fn find_provider(&self, caller: Caller<'_>) -> Option<PrincipalMatch> {
        let Identity::WebUser(user) = caller.identity else {
            return None;
        };
        let is_match = |arn: &String| user.has_provider(arn, caller.account);
        self.providers
            .iter()
            .any(is_match)
            .then_some(PrincipalMatch::Caller)
    }

    fn has(&self, arn: &str, id: &str) -> bool {
        self.names.iter().any(|name| name.is(arn, id))
    }

    fn has_account(&self, caller: Caller<'_>) -> bool {
        self.names
            .iter()
            .any(|name| name.is_account(caller.account))
    }

    pub(super) fn includes_everyone(&self) -> bool {
        self.everyone
    }
}
