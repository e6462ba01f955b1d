use crate::policy::Statement;
use crate::{AttachedPolicy, PolicyDecision, PolicyType, Reason};

/// A borrowed form of [`PolicyDecision`]. Most decisions are checked once and then dropped, so this
/// saves us from copying the reason.
#[derive(Clone, Debug)]
pub(crate) enum DecisionRef<'a> {
    Allowed(Option<MatchedStatement<'a>>),
    Denied(MatchedStatement<'a>),
    NotAllowed(PolicyType),
}

/// A statement that matches the request, and the policy that contains it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MatchedStatement<'a> {
    pub(super) policy_type: PolicyType,
    /// The policy that contains the statement, or `None` for the resource-based policy.
    pub(super) policy: Option<&'a AttachedPolicy>,
    pub(super) statement: &'a Statement,
}

impl From<DecisionRef<'_>> for PolicyDecision {
    fn from(decision: DecisionRef<'_>) -> PolicyDecision {
        match decision {
            DecisionRef::Allowed(matched) => PolicyDecision::Allowed(matched.map(Reason::from)),
            DecisionRef::Denied(matched) => PolicyDecision::Denied(matched.into()),
            DecisionRef::NotAllowed(policy_type) => PolicyDecision::NotAllowed(policy_type),
        }
    }
}

impl From<MatchedStatement<'_>> for Reason {
    fn from(matched: MatchedStatement<'_>) -> Reason {
        Reason {
            policy_type: matched.policy_type,
            policy: matched.policy.map(|policy| policy.name.clone()),
            is_managed: matched.policy.is_some_and(|policy| policy.is_managed),
            sid: matched.statement.sid.clone(),
            statement_index: matched.statement.index,
        }
    }
}
