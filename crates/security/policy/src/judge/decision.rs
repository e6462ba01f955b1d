use crate::policy::Statement;
use crate::{AttachedPolicy, PolicyType, Reason, Verdict};

/// A [`Verdict`] that borrows its reason: most are looked at once and forgotten.
#[derive(Clone, Debug)]
pub(crate) enum Decision<'a> {
    Allowed(Option<Ground<'a>>),
    Denied(Ground<'a>),
    NotAllowed(PolicyType),
}

/// A statement that fits, and where it stands.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ground<'a> {
    pub(super) policy_type: PolicyType,
    /// `None`: the resource's own.
    pub(super) policy: Option<&'a AttachedPolicy>,
    pub(super) statement: &'a Statement,
}

impl From<Decision<'_>> for Verdict {
    fn from(decision: Decision<'_>) -> Verdict {
        match decision {
            Decision::Allowed(ground) => Verdict::Allowed(ground.map(Reason::from)),
            Decision::Denied(ground) => Verdict::Denied(ground.into()),
            Decision::NotAllowed(policy_type) => Verdict::NotAllowed(policy_type),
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
