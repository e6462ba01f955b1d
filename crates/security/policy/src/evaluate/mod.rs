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
mod required;

use std::slice;

use self::decision::{DecisionRef, MatchedStatement};
use self::required::Required;
use crate::action::{accesses_resource_policy, permission};
use crate::condition::Effect;
use crate::context::Context;
use crate::policy::{AppliesTo, PrincipalMatch, is_owner};
use crate::values::Arn;
use crate::{
    AttachedPolicy, Budget, Identity, OverBudget, PolicyDecision, PolicyType, Principal, Request,
};

/// Evaluates all policies that apply to a request. The request is denied if the evaluation exceeds
/// its [`Budget`].
pub fn evaluate(request: &Request<'_>) -> PolicyDecision {
    evaluate_within(request, &Budget::default())
        .unwrap_or(PolicyDecision::NotAllowed(PolicyType::Identity))
}

/// Like [`evaluate`], but takes the budget as an argument so that it can be shared between several
/// evaluations.
pub fn evaluate_within(
    request: &Request<'_>,
    budget: &Budget,
) -> Result<PolicyDecision, OverBudget> {
    let context = Context {
        caller: request.principal.caller(),
        keys: request.keys,
        action: permission(request.action),
        resource: Arn::parse(request.resource),
        resource_account: request.resource_account,
        budget,
    };
    let decision = decide(request, &context).unwrap_or_else(DecisionRef::Denied);
    budget.check()?;
    Ok(decision.into())
}

/// Returns `true` if the principal's own policies allow `action` on any resource, under any
/// condition. This never grants access. It only tells whether the action is worth trying.
pub fn allows_somewhere(principal: &Principal, action: &str) -> bool {
    let context = Context {
        caller: principal.caller(),
        keys: &(),
        action: permission(action),
        resource: None,
        resource_account: "",
        budget: &Budget::default(),
    };
    let allows = |policies: &[AttachedPolicy]| {
        let mut statements = policies.iter().flat_map(|it| it.policy.statements());
        statements.any(|it| it.effect == Effect::Allow && it.matches_action(&context))
    };
    (principal.identity == Identity::Root || allows(&principal.policies))
        && (principal.boundary.as_ref()).is_none_or(|it| allows(slice::from_ref(it)))
        && principal.session_policies.as_deref().is_none_or(allows)
}

/// Checks every policy for an explicit deny, then checks that all required policies allow the
/// request. An explicit deny is returned as `Err`.
fn decide<'a>(
    request: &Request<'a>,
    context: &Context<'a>,
) -> Result<DecisionRef<'a>, MatchedStatement<'a>> {
    let caller = request.principal;
    let granted = evaluate_resource_policy(request, context)?;
    let identity_allow = evaluate_attached(PolicyType::Identity, &caller.policies, context)?;
    let is_within_boundary = match &caller.boundary {
        Some(boundary) => {
            let boundary = slice::from_ref(boundary);
            evaluate_attached(PolicyType::Boundary, boundary, context)?.is_some()
        }
        None => true,
    };
    let is_within_session = match &caller.session_policies {
        Some(policies) => evaluate_attached(PolicyType::Session, policies, context)?.is_some(),
        None => true,
    };
    let (principal_match, granted) = granted.unzip();
    let Some(required) = Required::new(context, principal_match) else {
        return Ok(DecisionRef::NotAllowed(PolicyType::Resource));
    };
    let identity_allows = identity_allow.is_some() || caller.identity == Identity::Root;
    Ok(match required {
        Required::Nothing => DecisionRef::Allowed(granted),
        Required::Everything if !identity_allows => DecisionRef::NotAllowed(PolicyType::Identity),
        _ if !is_within_boundary => DecisionRef::NotAllowed(PolicyType::Boundary),
        _ if !is_within_session => DecisionRef::NotAllowed(PolicyType::Session),
        Required::BoundaryAndSession => DecisionRef::Allowed(granted),
        Required::Everything => DecisionRef::Allowed(identity_allow),
    })
}

/// Evaluates the resource-based policy.
///
/// If a `Deny` statement matches, it is returned as `Err`. If several `Allow` statements match,
/// this returns the one that identifies the caller most specifically.
fn evaluate_resource_policy<'a>(
    request: &Request<'a>,
    context: &Context<'a>,
) -> Result<Option<(PrincipalMatch, MatchedStatement<'a>)>, MatchedStatement<'a>> {
    let mut found: Option<(PrincipalMatch, MatchedStatement<'a>)> = None;
    let can_be_denied = !(is_owner(context) && accesses_resource_policy(context.action));
    for statement in request
        .resource_policy
        .map(|policy| policy.statements())
        .unwrap_or_default()
    {
        let matched = MatchedStatement {
            policy_type: PolicyType::Resource,
            policy: None,
            statement,
        };
        match statement.effect {
            Effect::Deny => {
                if can_be_denied
                    && statement.applies_to.denies(context)
                    && statement.matches(context)
                {
                    return Err(matched);
                }
            }
            Effect::Allow => {
                let best = found.as_ref().map(|(principal_match, _)| *principal_match);
                let principal_match = statement.applies_to.allows(context);
                if principal_match > best && statement.matches(context) {
                    found = principal_match.map(|principal_match| (principal_match, matched));
                }
            }
        }
    }
    Ok(found)
}

/// Evaluates policies that are attached to the caller.
///
/// If a `Deny` statement matches, it is returned as `Err`. Otherwise, this returns the first
/// `Allow` statement that matches.
fn evaluate_attached<'a>(
    policy_type: PolicyType,
    policies: &'a [AttachedPolicy],
    context: &Context<'a>,
) -> Result<Option<MatchedStatement<'a>>, MatchedStatement<'a>> {
    let mut allowed = None;
    for policy in policies {
        for statement in policy.policy.statements() {
            let is_deny = statement.effect == Effect::Deny;
            // A resource-based policy must not grant anything if it is attached to a principal by
            // mistake.
            let may_allow =
                allowed.is_none() && matches!(statement.applies_to, AppliesTo::AttachedIdentity);
            if (is_deny || may_allow) && statement.matches(context) {
                let matched = MatchedStatement {
                    policy_type,
                    policy: Some(policy),
                    statement,
                };
                if is_deny {
                    return Err(matched);
                }
                allowed = Some(matched);
            }
        }
    }
    Ok(allowed)
}
