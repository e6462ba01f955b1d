//! From a request and every policy that applies to a verdict.
//!
//! 1. A Deny that fits refuses, whichever policy it stands in.
//! 2. Anonymous callers, services and other accounts need an Allow of the resource's policy; users of other accounts
//!    need one of their own account, too.
//! 3. In the account that owns the resource, an Allow of the resource's policy is worth what it calls the caller by:
//!    see [`Owed`]. Without one the caller's own policies decide.
//! 4. Some actions on queues are never shared with others, whatever a policy says.
//! 5. To assume a role is the same, but that the role's trust policy always has to allow it, and that no root can.
//! 6. The root of the account that owns a queue or a topic reads and sets its attributes whatever its policy denies, as
//!    somebody must be able to replace a policy that denies everything to all. That takes nothing else, so nothing
//!    else is excepted.

mod decision;
mod owed;

use std::slice;

use self::decision::{DecisionRef, Ground};
use self::owed::Owed;
use crate::action::opens_locked_resource;
use crate::context::Context;
use crate::policy::{Effect, NamedAs, Who, is_owner};
use crate::{AttachedPolicy, Budget, Identity, OverBudget, PolicyDecision, PolicyType, Request};

/// Evaluates all policies that apply to a request. A request that exceeds its [`Budget`] is not allowed.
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

/// Reads all policies, as each may deny; then sees whether those allow it that have to. `Err` is a Deny.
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

/// The Allow that calls the caller by the closest name.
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

/// The first Allow of policies that are attached to the caller.
fn read<'a>(
    policy_type: PolicyType,
    policies: &'a [AttachedPolicy],
    context: &Context<'a>,
) -> Result<Option<Ground<'a>>, Ground<'a>> {
    let mut allowed = None;
    for policy in policies {
        for statement in policy.policy.statements() {
            let is_deny = statement.effect == Effect::Deny;
            // The policy of a resource gives nothing to whoever it is attached to by mistake.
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
