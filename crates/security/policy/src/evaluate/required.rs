use crate::Identity;
use crate::action::{allows_cross_account, assumes_role};
use crate::context::Context;
use crate::policy::PrincipalMatch;

/// The policies that must allow a request in addition to the resource-based policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Required {
    /// No other policy is required, because the resource-based policy allows this specific caller
    /// or everyone.
    Nothing,
    /// The permissions boundary and the session policies must allow the request. This applies if
    /// the resource-based policy allows the caller's role.
    BoundaryAndSession,
    /// An identity-based policy, the permissions boundary and the session policies must all allow
    /// the request. This applies if the resource belongs to another account. It also applies if the
    /// resource-based policy does not mention the caller, or names only the caller's account.
    Everything,
}

impl Required {
    /// Determines which policies must allow the request, other than the resource-based policy.
    ///
    /// Returns `None` if the request cannot be allowed no matter what those policies say. For
    /// example, this happens if the request needs a grant in the resource-based policy and there is
    /// none.
    pub(super) fn new(context: &Context<'_>, granted: Option<PrincipalMatch>) -> Option<Required> {
        let caller = context.caller;
        let has_policies = !matches!(
            caller.identity,
            Identity::Anonymous | Identity::Service { .. } | Identity::WebUser(_)
        );
        let is_same_account = has_policies && caller.account == context.resource_account;
        let assumes_role = assumes_role(context.action);
        let cannot_assume = matches!(caller.identity, Identity::Root | Identity::Anonymous);
        let cannot_be_allowed = (!is_same_account && !allows_cross_account(context.action))
            || (assumes_role && cannot_assume)
            || (granted.is_none() && (!is_same_account || assumes_role));
        if cannot_be_allowed {
            return None;
        }
        Some(match granted {
            _ if !has_policies => Required::Nothing,
            Some(PrincipalMatch::Caller) if is_same_account => Required::Nothing,
            Some(PrincipalMatch::Role) if is_same_account => Required::BoundaryAndSession,
            _ => Required::Everything,
        })
    }
}
