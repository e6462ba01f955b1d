//! Limits the cost of policy evaluation.
//!
//! The cost is proportional to the size of the policy multiplied by the size of the request's
//! values, and a client can control both. Every comparison is therefore charged to a budget before
//! it runs.

use std::cell::Cell;

use thiserror::Error;

/// Counts the steps spent on policy evaluation. One step takes about a nanosecond.
#[derive(Debug, Default)]
pub struct Budget {
    spent: Cell<usize>,
}

/// The error returned when an evaluation exceeds its budget. The request must be denied, because a
/// `Deny` statement may have been skipped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("the request's values are too long to be compared with the policies that apply to it")]
pub struct OverBudget;

impl Budget {
    /// Maximum number of steps that an evaluation can take. This is enough to match 8 KiB of
    /// patterns against the longest possible HTTP header. A typical request only takes a few
    /// hundred steps.
    pub const STEPS_MAX: usize = 24_000_000;

    pub fn spent(&self) -> usize {
        self.spent.get()
    }

    /// Deducts the cost of an operation from the budget before the operation runs. If this returns
    /// `false`, the budget is exhausted and the caller must skip the operation.
    #[must_use]
    pub(crate) fn spend(&self, steps: usize) -> bool {
        self.spent.set(self.spent().saturating_add(steps));
        self.check().is_ok()
    }

    pub(crate) fn check(&self) -> Result<(), OverBudget> {
        match self.spent() <= Budget::STEPS_MAX {
            true => Ok(()),
            false => Err(OverBudget),
        }
    }
}
