use super::PolicyKind;
use super::principals::{PrincipalMatch, Principals};
use crate::Identity;
use crate::context::Context;
use crate::error::Malformed;
use crate::json::ObjectFields;

/// The principals that a statement applies to.
#[derive(Clone, Debug)]
pub(crate) enum AppliesTo {
    /// The statement applies to the user or role that the policy is attached to.
    AttachedIdentity,
    Only(Principals),
    AllExcept(Principals),
    /// The statement applies to everyone except the root user of the account that owns the
    /// resource.
    EveryoneExceptRoot,
}

impl AppliesTo {
    pub(super) fn parse(
        fields: ObjectFields<'_>,
        kind: PolicyKind,
    ) -> Result<AppliesTo, Malformed> {
        let named = (fields.get("Principal"), fields.get("NotPrincipal"));
        match (kind, named) {
            (PolicyKind::Identity, (None, None)) => Ok(AppliesTo::AttachedIdentity),
            (PolicyKind::Identity, _) => Err(Malformed::PrincipalInIdentityPolicy),
            (_, (Some(json), None)) => Principals::parse(json).map(AppliesTo::Only),
            (_, (None, Some(json))) => Principals::parse(json).map(AppliesTo::AllExcept),
            // AWS accepts a statement that has no principal. Such a statement grants nothing if its
            // effect is `Allow`. However, we do enforce it if its effect is `Deny`, because
            // ignoring it would expose queues that were protected in earlier versions of Squorum.
            (PolicyKind::Resource, (None, None)) => Ok(AppliesTo::EveryoneExceptRoot),
            (_, (None, None)) => Err(Malformed::NoPrincipal),
            (_, (Some(_), Some(_))) => {
                Err(Malformed::syntax("both Principal and NotPrincipal are set"))
            }
        }
    }

    /// Checks whether an `Allow` statement in a resource-based policy applies to the caller. If it
    /// does, returns whether it matched the caller itself, its role or its account.
    pub(crate) fn allows(&self, context: &Context<'_>) -> Option<PrincipalMatch> {
        let is_web_user = matches!(context.caller.identity, Identity::WebUser(_));
        match self {
            // The statement must name the provider. Otherwise, configuring an issuer would open
            // every role that trusts `*` to all users of that issuer.
            AppliesTo::Only(principals) if is_web_user => principals.find_provider(context.caller),
            _ if is_web_user => None,
            // A statement without a `Principal` element cannot grant access to a resource.
            AppliesTo::AttachedIdentity | AppliesTo::EveryoneExceptRoot => None,
            AppliesTo::Only(principals) => principals.find(context.caller),
            // The statement does not apply if `NotPrincipal` matches the caller in any way, even if
            // it only lists the caller's account. This ensures that the statement never grants more
            // than was intended.
            AppliesTo::AllExcept(principals) => match principals.find(context.caller) {
                Some(_) => None,
                None => Some(PrincipalMatch::Caller),
            },
        }
    }

    /// Returns `true` if a `Deny` statement in a resource-based policy applies to the caller.
    pub(crate) fn denies(&self, context: &Context<'_>) -> bool {
        let caller = context.caller;
        match self {
            AppliesTo::AttachedIdentity => true,
            AppliesTo::Only(principals) => principals.find(caller).is_some(),
            // `NotPrincipal` never exempts a principal that has a permissions boundary.
            AppliesTo::AllExcept(principals) => caller.has_boundary || !principals.exempts(caller),
            AppliesTo::EveryoneExceptRoot => !is_owner(context),
        }
    }
}

/// Returns `true` if the caller is the root user of the account that owns the resource.
pub(crate) fn is_owner(context: &Context<'_>) -> bool {
    let caller = context.caller;
    matches!(caller.identity, Identity::Root) && caller.account == context.resource_account
}
