use crate::policy::Statement;
use crate::{AttachedPolicy, PolicyDecision, PolicyType, Reason};

/// A borrowed form of [`PolicyDecision`]. It avoids copying the reason, because most decisions are
/// checked once and then dropped.
#[derive(Clone, Debug)]
pub(crate) enum DecisionRef<'a> {
    Allowed(Option<Ground<'a>>),
    Denied(Ground<'a>),
    NotAllowed(PolicyType),
}

/// A statement that matches the request, and the policy that contains it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ground<'a> {
    pub(super) policy_type: PolicyType,
    /// The policy that contains the statement, or `None` for the resource-based policy.
    pub(super) policy: Option<&'a AttachedPolicy>,
    pub(super) statement: &'a Statement,
}

impl From<DecisionRef<'_>> for PolicyDecision {
    fn from(decision: DecisionRef<'_>) -> PolicyDecision {
        match decision {
            DecisionRef::Allowed(ground) => PolicyDecision::Allowed(ground.map(Reason::from)),
            DecisionRef::Denied(ground) => PolicyDecision::Denied(ground.into()),
            DecisionRef::NotAllowed(policy_type) => PolicyDecision::NotAllowed(policy_type),
        }
    }
}

impl From<Ground<'_>> for Reason {
    fn from(ground: Ground<'_>) -> Reason {
        Reason {
            policy_type: ground.policy_type,
            policy: ground.policy.map(|policy| policy.name.clone()),
            is_managed: ground.policy.is_some_and(|policy| policy.is_managed),
            sid: ground.statement.sid.clone(),
            statement_index: ground.statement.index,
        }
    }
}
