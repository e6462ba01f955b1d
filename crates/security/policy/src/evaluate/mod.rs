//! Evaluates a request against all applicable policies, using the following rules.
//!
//! 1. An explicit deny in any policy denies the request.
//! 2. Anonymous callers, services and principals from other accounts must be allowed by the
//!    resource-based policy. Users from other accounts must also be allowed by a policy in their
//!    own account.
//! 3. Within the account that owns the resource, the effect of an `Allow` in the resource-based
//!    policy depends on how the statement identifies the caller (see [`Required`]). Without such an
//!    `Allow`, the caller's own policies decide.
//! 4. Some queue actions are never allowed across accounts, regardless of any policy.
//! 5. The same rules apply to assuming a role, except that the role's trust policy must always
//!    allow the request, and a root user cannot assume a role.
//! 6. The root user of the account that owns a queue or topic can always get and set its
//!    attributes, even if its policy denies that. Otherwise a policy that denies everything to
//!    everyone could never be replaced. No other action is exempt.

mod decision;
mod owed;

use std::slice;

use self::decision::{DecisionRef, Ground};
use self::owed::Owed;
use crate::action::opens_locked_resource;
use crate::context::Context;
use crate::policy::{Effect, NamedAs, Who, is_owner};
use crate::{AttachedPolicy, Budget, Identity, OverBudget, PolicyDecision, PolicyType, Request};

/// Evaluates all policies that apply to a request. The request is denied if the evaluation exceeds
/// its [`Budget`].
pub fn evaluate(request: &Request<'_>) -> PolicyDecision {
    evaluate_within(request, &Budget::default())
        .unwrap_or(PolicyDecision::NotAllowed(PolicyType::Identity))
}

/// Like [`evaluate`], with a budget that several evaluations can share.
pub fn evaluate_within(
    request: &Request<'_>,
    budget: &Budget,
) -> Result<PolicyDecision, OverBudget> {
    let decision = weigh(&Context::new(request, budget)).unwrap_or_else(DecisionRef::Denied);
    budget.check()?;
    Ok(decision.into())
}

/// Checks every policy for an explicit deny, then checks that all required policies allow the
/// request. An explicit deny is returned as `Err`.
fn weigh<'a>(context: &Context<'a>) -> Result<DecisionRef<'a>, Ground<'a>> {
    let caller = context.request.principal;
    let granted = read_resource_policy(context)?;
    let own = read(PolicyType::Identity, &caller.policies, context)?;
    let is_within_boundary = match &caller.boundary {
        Some(boundary) => {
            let boundary = slice::from_ref(boundary);
            read(PolicyType::Boundary, boundary, context)?.is_some()
        }
        None => true,
    };
    let is_within_session = match &caller.session_policies {
        Some(policies) => read(PolicyType::Session, policies, context)?.is_some(),
        None => true,
    };
    let (named_as, granted) = granted.unzip();
    let Some(owed) = Owed::new(context, named_as) else {
        return Ok(DecisionRef::NotAllowed(PolicyType::Resource));
    };
    let has_leave = own.is_some() || caller.identity == Identity::Root;
    Ok(match owed {
        Owed::Nothing => DecisionRef::Allowed(granted),
        Owed::Everything if !has_leave => DecisionRef::NotAllowed(PolicyType::Identity),
        _ if !is_within_boundary => DecisionRef::NotAllowed(PolicyType::Boundary),
        _ if !is_within_session => DecisionRef::NotAllowed(PolicyType::Session),
        Owed::Limits => DecisionRef::Allowed(granted),
        Owed::Everything => DecisionRef::Allowed(own),
    })
}

/// Evaluates the resource-based policy. Returns the matching `Allow` statement that identifies the
/// caller most specifically, or a matching `Deny` statement as `Err`.
fn read_resource_policy<'a>(
    context: &Context<'a>,
) -> Result<Option<(NamedAs, Ground<'a>)>, Ground<'a>> {
    let request = context.request;
    let mut found: Option<(NamedAs, Ground<'a>)> = None;
    let can_be_denied = !(is_owner(request) && opens_locked_resource(context.action));
    for statement in request
        .resource_policy
        .map(|policy| policy.statements())
        .unwrap_or_default()
    {
        let ground = Ground {
            policy_type: PolicyType::Resource,
            policy: None,
            statement,
        };
        match statement.effect {
            Effect::Deny => {
                if can_be_denied && statement.who.denies(request) && statement.fits(context) {
                    return Err(ground);
                }
            }
            Effect::Allow => {
                let best = found.as_ref().map(|(named_as, _)| *named_as);
                let named_as = statement.who.allows(request);
                if named_as > best && statement.fits(context) {
                    found = named_as.map(|named_as| (named_as, ground));
                }
            }
        }
    }
    Ok(found)
}

/// Evaluates policies attached to the caller. Returns the first matching `Allow` statement, or a
/// matching `Deny` statement as `Err`.
fn read<'a>(
    policy_type: PolicyType,
    policies: &'a [AttachedPolicy],
    context: &Context<'a>,
) -> Result<Option<Ground<'a>>, Ground<'a>> {
    let mut allowed = None;
    for policy in policies {
        for statement in policy.policy.statements() {
            let is_deny = statement.effect == Effect::Deny;
            // A resource-based policy must not grant anything if it is attached to a principal by
            // mistake.
            let may_allow = allowed.is_none() && matches!(statement.who, Who::Holder);
            if (is_deny || may_allow) && statement.fits(context) {
                let ground = Ground {
                    policy_type,
                    policy: Some(policy),
                    statement,
                };
                if is_deny {
                    return Err(ground);
                }
                allowed = Some(ground);
            }
        }
    }
    Ok(allowed)
}
