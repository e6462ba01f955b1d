use crate::AccountId;

/// A statement in a queue's policy that grants other accounts access to the queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Permission {
    /// The statement ID, which consists of letters, digits, hyphens and underscores.
    pub label: String,
    /// The accounts that are granted access. The list is never empty.
    pub accounts: Vec<AccountId>,
    /// The names of the allowed SQS actions, or `*` for all actions. The list is never empty.
    pub actions: Vec<String>,
}

/// An error that occurred while adding or removing a policy statement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PermissionError {
    #[error("policy already has a statement with this label")]
    LabelExists,
    #[error("policy has no statement with this label")]
    LabelMissing,
    #[error("policy would have {found} statements")]
    TooManyStatements { found: usize },
    #[error("policy would be too long")]
    PolicyTooLong,
    /// The current policy is not a document with a list of statements.
    #[error("existing policy does not contain a valid list of statements")]
    PolicyUnreadable,
}
