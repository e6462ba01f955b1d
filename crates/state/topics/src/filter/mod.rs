//! SNS subscription filter policies.
//!
//! A policy has at most five conditions, each of which tests the values at one path. The `$or`
//! operator combines conditions into alternatives. A single traversal of the message determines
//! which combinations of conditions are satisfied.

mod error;
mod filterable;
mod matcher;
mod numeric;
mod parse;
mod ranges;
mod tables;
mod text;
mod walk;

pub use self::error::FilterError;
pub use self::filterable::Filterable;
use self::tables::Tables;

const CONDITIONS_MAX: usize = 5;

/// A bit set with one bit for each condition in a policy.
type Conditions = u8;

#[derive(Clone, Debug)]
pub struct FilterPolicy {
    /// The path that each condition tests. Every key in a path is followed by a dot, as in
    /// `order.status.`.
    paths: Vec<String>,
    tables: Tables,
    /// The different ways in which the policy can be satisfied. Each element is a set of
    /// conditions, and a message matches if it satisfies every condition in at least one of the
    /// sets.
    alternatives: Vec<Conditions>,
    is_nested: bool,
    excludes_empty_affix: bool,
}

impl FilterPolicy {
    /// Returns `true` if the policy refers to nested objects, which cannot occur in message
    /// attributes.
    pub fn is_nested(&self) -> bool {
        self.is_nested
    }

    /// Returns the parts of the paths that the policy tests, for [`Filterable::retain`].
    pub fn keys(&self) -> impl Iterator<Item = String> {
        (self.paths.iter()).flat_map(|it| it.split_terminator('.').map(str::to_owned))
    }

    /// Applies the checks that a policy must pass unless it is already stored. Earlier versions
    /// accepted the policies that this rejects.
    pub fn check_new(&self) -> Result<(), FilterError> {
        match self.excludes_empty_affix {
            true => error::invalid("Null prefix/suffix not allowed"),
            false => Ok(()),
        }
    }

    /// Returns `true` if the message matches the policy. The message is traversed once, and the
    /// cost per value is logarithmic in the size of the policy.
    pub fn matches(&self, message: &Filterable) -> bool {
        let Some((found, present)) = walk::walk(self, &message.0) else {
            return false;
        };
        let absent = self.tables.when_absent & !present;
        let holds = |needed: &Conditions| found.iter().any(|held| needed & !(held | absent) == 0);
        self.alternatives.iter().any(holds)
    }
}
