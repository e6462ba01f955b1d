use crate::Identity;
use crate::action::{assumes_role, is_shared};
use crate::context::Context;
use crate::policy::NamedAs;

/// What has to allow a request besides the resource's policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Owed {
    /// The policy names the caller himself, or everybody.
    Nothing,
    /// It names his role: his boundary and the policies of his session.
    Limits,
    /// It names his account, is silent, or belongs to another account: his own policies and the limits.
    Everything,
}

impl Owed {
    /// `None`: nothing helps, as the resource's policy does not allow what it has to.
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
