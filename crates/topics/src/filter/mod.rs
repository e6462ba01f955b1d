//! Filter policies.
//!
//! A policy has five conditions at most, each on the values at one path, and `$or` makes alternatives of
//! them. One walk through a message finds which conditions hold together.

mod error;
mod filterable;
mod matcher;
mod numeric;
mod parse;
mod text;

use serde_json::Value;

pub use self::error::FilterError;
pub use self::filterable::Filterable;
use self::matcher::Matcher;

const CONDITIONS_MAX: usize = 5;

/// A bit for each condition of a policy.
type Conditions = u8;

#[derive(Clone, Debug)]
pub struct FilterPolicy {
    conditions: Vec<Condition>,
    /// A message passes if all conditions of one hold.
    alternatives: Vec<Conditions>,
    is_nested: bool,
}

#[derive(Clone, Debug)]
struct Condition {
    /// The keys that lead to the value, each followed by a dot.
    path: String,
    /// One has to match.
    matchers: Vec<Matcher>,
}

impl FilterPolicy {
    /// Whether it looks into objects, which attributes do not have.
    pub fn is_nested(&self) -> bool {
        self.is_nested
    }

    pub fn takes(&self, message: &Filterable) -> bool {
        let Some(object) = &message.0 else {
            return false;
        };
        let mut present = 0;
        let found = self.walk(object, Conditions::MAX, 0, &mut present);
        let absent = self.select(!present, |condition| {
            condition.matchers.contains(&Matcher::Absent)
        });
        let holds = |needed: &Conditions| found.iter().any(|held| needed & !(held | absent) == 0);
        self.alternatives.iter().any(holds)
    }

    /// Which conditions can hold together within a value. `open` are those whose paths lead here with their
    /// first `offset` bytes. It goes no deeper than JSON is read.
    fn walk(
        &self,
        value: &Value,
        open: Conditions,
        offset: usize,
        present: &mut Conditions,
    ) -> Choices {
        match value {
            _ if open == 0 => Choices::only(0),
            // Conditions have to hold in the same element.
            Value::Array(elements) => elements.iter().fold(Choices::only(0), |found, element| {
                found.or(self.walk(element, open, offset, present))
            }),
            Value::Object(members) => {
                members
                    .iter()
                    .fold(Choices::only(0), |found, (key, member)| {
                        let open = self.select(open, |condition| {
                            let rest = condition.path[offset..].strip_prefix(key.as_str());
                            rest.is_some_and(|rest| rest.starts_with('.'))
                        });
                        found.and(self.walk(member, open, offset + key.len() + 1, present))
                    })
            }
            leaf => {
                let here = self.select(open, |condition| condition.path.len() == offset);
                if !leaf.is_null() {
                    *present |= here;
                }
                Choices::only(self.select(here, |condition| {
                    condition
                        .matchers
                        .iter()
                        .any(|matcher| matcher.matches(leaf))
                }))
            }
        }
    }

    fn select(&self, among: Conditions, is_chosen: impl Fn(&Condition) -> bool) -> Conditions {
        let conditions = self.conditions.iter().enumerate();
        let chosen =
            conditions.filter(|(at, condition)| among & (1 << at) != 0 && is_chosen(condition));
        chosen.map(|(at, _)| 1 << at).sum()
    }
}

/// A set of [`Conditions`], with a bit for each of the 32.
#[derive(Clone, Copy, PartialEq)]
struct Choices(u32);

impl Choices {
    fn only(held: Conditions) -> Choices {
        Choices(1 << held)
    }

    fn iter(self) -> impl Iterator<Item = Conditions> {
        (0..1 << CONDITIONS_MAX).filter(move |held| self.0 & (1 << held) != 0)
    }

    fn or(self, other: Choices) -> Choices {
        Choices(self.0 | other.0)
    }

    /// Each of these together with each of the others.
    fn and(self, other: Choices) -> Choices {
        if other == Choices::only(0) {
            return self;
        }
        let pairs = self
            .iter()
            .flat_map(|held| other.iter().map(move |more| held | more));
        pairs.map(Choices::only).fold(Choices(0), Choices::or)
    }
}
