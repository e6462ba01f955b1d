use crate::Identity;
use crate::action::{assumes_role, is_shared};
use crate::context::Context;
use crate::policy::NamedAs;

/// The policies that must allow a request in addition to the resource-based policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Owed {
    /// No other policy is required, because the resource-based policy allows this specific caller
    /// or everyone.
    Nothing,
    /// The permissions boundary and the session policies must allow the request. This applies if
    /// the resource-based policy allows the caller's role.
    Limits,
    /// An identity-based policy, the permissions boundary and the session policies must all allow
    /// the request. This applies if the resource-based policy allows only the caller's account,
    /// does not mention the caller, or belongs to another account.
    Everything,
}

impl Owed {
    /// Determines which other policies must allow the request. Returns `None` if none of them could
    /// allow it, for example because a required grant in the resource-based policy is missing.
    pub(super) fn new(context: &Context<'_>, granted: Option<NamedAs>) -> Option<Owed> {
        let request = context.request;
        let caller = request.principal;
        let has_policies = !matches!(
            caller.identity,
            Identity::Anonymous | Identity::Service { .. }
        );
        let is_own = has_policies && caller.account == request.resource_account;
        let assumes_role = assumes_role(context.action);
        let cannot_assume = matches!(caller.identity, Identity::Root | Identity::Anonymous);
        let is_lost = (!is_own && !is_shared(context.action))
            || (assumes_role && cannot_assume)
            || (granted.is_none() && (!is_own || assumes_role));
        if is_lost {
            return None;
        }
        Some(match granted {
            _ if !has_policies => Owed::Nothing,
            Some(NamedAs::Caller) if is_own => Owed::Nothing,
            Some(NamedAs::Role) if is_own => Owed::Limits,
            _ => Owed::Everything,
        })
    }
}
