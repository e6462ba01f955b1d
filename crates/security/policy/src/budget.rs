//! Limits the work of evaluating policies.
//!
//! The work is the product of a policy's size and the size of the request's values, and a client can
//! choose both. Every comparison is therefore charged before it runs.

use std::cell::Cell;

use thiserror::Error;

/// The steps that evaluations have taken. One step is about a nanosecond.
#[derive(Debug, Default)]
pub struct Budget {
    spent: Cell<usize>,
}

/// The evaluation was stopped, so the request must be denied: a Deny may not have been evaluated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("the request's values are too long to be compared with the policies that apply to it")]
pub struct OverBudget;

impl Budget {
    /// Enough to match 8 KiB of patterns against the longest header. A typical request takes a few
    /// hundred steps.
    pub const STEPS_MAX: usize = 24_000_000;

    pub fn spent(&self) -> usize {
        self.spent.get()
    }

    /// Charges work that is about to be done. Returns false if it must be skipped.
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
