use super::PolicyKind;
use super::principals::{NamedAs, Principals};
use crate::error::Malformed;
use crate::json::ObjectFields;
use crate::{Identity, Request};

/// Whom a statement is about.
#[derive(Clone, Debug)]
pub(crate) enum Who {
    /// Whoever the policy is attached to.
    Holder,
    These(Principals),
    AllBut(Principals),
    /// But for the root of the account that owns the resource.
    EverybodyButRoot,
}

impl Who {
    pub(super) fn parse(members: ObjectFields<'_>, kind: PolicyKind) -> Result<Who, Malformed> {
        let named = (members.get("Principal"), members.get("NotPrincipal"));
        match (kind, named) {
            (PolicyKind::Identity, (None, None)) => Ok(Who::Holder),
            (PolicyKind::Identity, _) => Err(Malformed::PrincipalInIdentityPolicy),
            (_, (Some(json), None)) => Principals::parse(json).map(Who::These),
            (_, (None, Some(json))) => Principals::parse(json).map(Who::AllBut),
            // AWS accepts this. An Allow then grants nothing. A Deny keeps applying, because ignoring it
            // would open queues that earlier versions kept closed.
            (PolicyKind::Resource, (None, None)) => Ok(Who::EverybodyButRoot),
            (_, (None, None)) => Err(Malformed::NoPrincipal),
            (_, (Some(_), Some(_))) => Err(Malformed::Syntax),
        }
    }

    /// What an Allow of the resource's policy calls the caller by; `None`: it is not about him.
    pub(crate) fn allows(&self, request: &Request<'_>) -> Option<NamedAs> {
        match self {
            // Written for a user, so that it names nobody.
            Who::Holder | Who::EverybodyButRoot => None,
            Who::These(principals) => principals.find(request.principal),
            // Any name of the caller takes him out, so that it gives no more than was meant.
            Who::AllBut(principals) => match principals.find(request.principal) {
                Some(_) => None,
                None => Some(NamedAs::Caller),
            },
        }
    }

    /// Whether a Deny of the resource's policy is about the caller.
    pub(crate) fn denies(&self, request: &Request<'_>) -> bool {
        let caller = request.principal;
        match self {
            Who::Holder => true,
            Who::These(principals) => principals.find(caller).is_some(),
            // Whoever has a boundary is never spared.
            Who::AllBut(principals) => caller.boundary.is_some() || !principals.spare(caller),
            Who::EverybodyButRoot => !is_owner(request),
        }
    }
}

/// Whether the caller is the root of the account that owns the resource.
pub(crate) fn is_owner(request: &Request<'_>) -> bool {
    let caller = request.principal;
    matches!(caller.identity, Identity::Root) && caller.account == request.resource_account
}
