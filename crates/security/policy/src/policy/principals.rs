//! `Principal` and `NotPrincipal`.

use super::principal_name::PrincipalName;
use crate::error::Malformed;
use crate::json::Json;
use crate::{Identity, Principal};

/// What a statement calls the caller by. It settles what else has to allow the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NamedAs {
    /// His account: that leaves it to the account to say which of its users may.
    Account,
    /// The role of his session.
    Role,
    /// Himself, or everybody.
    Caller,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Principals {
    everybody: bool,
    /// Accounts, users, roles and sessions.
    pub(super) names: Vec<PrincipalName>,
    services: Vec<String>,
}

impl Principals {
    pub(super) fn parse(json: &Json) -> Result<Principals, Malformed> {
        let mut principals = Principals::default();
        if let Json::Text(text) = json {
            principals.everybody = &**text == "*";
            return principals
                .everybody
                .then_some(principals)
                .ok_or(Malformed::Syntax);
        }
        for (kind, names) in json.members()?.iter() {
            for name in names.texts()? {
                let invalid = || Malformed::Principal {
                    kind: kind.to_owned(),
                    name: name.to_owned(),
                };
                match kind {
                    "AWS" if name == "*" => principals.everybody = true,
                    "AWS" => {
                        let name = PrincipalName::parse(name).ok_or_else(invalid)?;
                        principals.names.push(name);
                    }
                    "Service" if name.contains('*') => return Err(invalid()),
                    "Service" => principals.services.push(name.to_owned()),
                    // Nobody comes here that way.
                    "Federated" | "CanonicalUser" => {}
                    _ => return Err(Malformed::Syntax),
                }
            }
        }
        Ok(principals)
    }

    /// By which of his names a caller is among these; `None`: by none.
    pub(super) fn find(&self, caller: &Principal) -> Option<NamedAs> {
        if self.everybody {
            return Some(NamedAs::Caller);
        }
        let named = match &caller.identity {
            Identity::Anonymous => return None,
            Identity::Service { name, .. } => {
                self.services.contains(name).then_some(NamedAs::Caller)
            }
            Identity::Root => None,
            Identity::User { arn, id, .. } => self.has(arn, id).then_some(NamedAs::Caller),
            Identity::Session {
                arn,
                role_arn,
                role_id,
                ..
            } => {
                if self.has(arn, "") {
                    Some(NamedAs::Caller)
                } else {
                    self.has(role_arn, role_id).then_some(NamedAs::Role)
                }
            }
        };
        named.or_else(|| self.has_account(caller).then_some(NamedAs::Account))
    }

    /// Whether `NotPrincipal` leaves a caller alone. It names a user only together with his account, and a session
    /// only together with account and role.
    pub(super) fn spare(&self, caller: &Principal) -> bool {
        if self.everybody {
            return true;
        }
        match &caller.identity {
            Identity::Anonymous => false,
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

    fn has(&self, arn: &str, id: &str) -> bool {
        self.names.iter().any(|name| name.is(arn, id))
    }

    fn has_account(&self, caller: &Principal) -> bool {
        self.names
            .iter()
            .any(|name| name.is_account(&caller.account))
    }

    pub(super) fn has_everybody(&self) -> bool {
        self.everybody
    }
}
