use super::PolicyKind;
use super::principals::{NamedAs, Principals};
use crate::error::Malformed;
use crate::json::ObjectFields;
use crate::{Identity, Request};

/// The principals that a statement applies to.
#[derive(Clone, Debug)]
pub(crate) enum Who {
    /// The user or role that the policy is attached to.
    Holder,
    These(Principals),
    AllBut(Principals),
    /// Everyone except the root user of the account that owns the resource.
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
            // AWS accepts a statement without a principal. An `Allow` then grants nothing. A `Deny`
            // still applies, because ignoring it would expose queues that earlier versions
            // protected.
            (PolicyKind::Resource, (None, None)) => Ok(Who::EverybodyButRoot),
            (_, (None, None)) => Err(Malformed::NoPrincipal),
            (_, (Some(_), Some(_))) => Err(Malformed::Syntax),
        }
    }

    /// Returns how an `Allow` statement in a resource-based policy identifies the caller, or `None`
    /// if the statement does not apply to the caller.
    pub(crate) fn allows(&self, request: &Request<'_>) -> Option<NamedAs> {
        match self {
            // A statement without a `Principal` element cannot grant access to a resource.
            Who::Holder | Who::EverybodyButRoot => None,
            Who::These(principals) => principals.find(request.principal),
            // Exclude the caller on any match, even on its account alone, so that the statement
            // never grants more than intended.
            Who::AllBut(principals) => match principals.find(request.principal) {
                Some(_) => None,
                None => Some(NamedAs::Caller),
            },
        }
    }

    /// Returns `true` if a `Deny` statement in a resource-based policy applies to the caller.
    pub(crate) fn denies(&self, request: &Request<'_>) -> bool {
        let caller = request.principal;
        match self {
            Who::Holder => true,
            Who::These(principals) => principals.find(caller).is_some(),
            // `NotPrincipal` never exempts a principal that has a permissions boundary.
            Who::AllBut(principals) => caller.boundary.is_some() || !principals.spare(caller),
            Who::EverybodyButRoot => !is_owner(request),
        }
    }
}

/// Returns `true` if the caller is the root user of the account that owns the resource.
pub(crate) fn is_owner(request: &Request<'_>) -> bool {
    let caller = request.principal;
    matches!(caller.identity, Identity::Root) && caller.account == request.resource_account
}
