//! Filter policies.
//!
//! A policy has five conditions at most, each on the values at one path, and `$or` makes alternatives of
//! them. One walk through a message finds which conditions hold together.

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

/// A bit for each condition of a policy.
type Conditions = u8;

#[derive(Clone, Debug)]
pub struct FilterPolicy {
    /// For each condition, the keys that lead to its value, each followed by a dot.
    paths: Vec<String>,
    tables: Tables,
    /// A message passes if all conditions of one hold.
    alternatives: Vec<Conditions>,
    is_nested: bool,
}

impl FilterPolicy {
    /// Whether it looks into objects, which attributes do not have.
    pub fn is_nested(&self) -> bool {
        self.is_nested
    }

    /// Reads the message once. The time for each value grows with the logarithm of the policy's size.
    pub fn takes(&self, message: &Filterable) -> bool {
        let Some((found, present)) = walk::walk(self, &message.0) else {
            return false;
        };
        let absent = self.tables.when_absent & !present;
        let holds = |needed: &Conditions| found.iter().any(|held| needed & !(held | absent) == 0);
        self.alternatives.iter().any(holds)
    }
}
