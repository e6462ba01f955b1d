//! The `Condition` element, which limits the requests that a statement applies to.

mod expected;
mod operator;

use self::expected::Expected;
use self::operator::{Operator, Quantifier};
use crate::KeyValue;
use crate::context::Context;
use crate::error::Malformed;
use crate::json::Json;
use crate::key::Key;

/// A condition operator applied to one condition key.
#[derive(Clone, Debug)]
pub(crate) struct Condition {
    key: Key,
    operator: Operator,
    expected: Expected,
}

impl Condition {
    /// Parses a statement's `Condition` element. The element maps each operator to an object of
    /// condition keys and their values.
    pub(crate) fn parse_all(json: &Json, has_variables: bool) -> Result<Vec<Condition>, Malformed> {
        let mut conditions = Vec::new();
        for (name, keys) in json.fields()?.iter() {
            let operator = Operator::parse(name).ok_or(Malformed::Syntax)?;
            for (key, values) in keys.fields()?.iter() {
                conditions.push(Condition {
                    key: Key::parse(key),
                    operator,
                    expected: Expected::parse(operator.comparison, values, has_variables)?,
                });
            }
        }
        Ok(conditions)
    }

    pub(crate) fn holds(&self, context: &Context<'_>) -> bool {
        let value = context.value(&self.key);
        if let Expected::Absence(expected) = &self.expected {
            return context.budget.spend(expected.len()) && expected.contains(&value.is_none());
        }
        let holds = |value: &str| {
            let matches = self.expected.matches(value, context);
            matches.is_some_and(|matches| matches != self.operator.is_negated)
        };
        match (value, self.operator.quantifier) {
            (None, _) => self.operator.holds_without_key(),
            (Some(KeyValue::One(value)), _) => holds(&value),
            // A multivalued key requires `ForAllValues` or `ForAnyValue`. Without one of them, the
            // condition is false.
            (Some(KeyValue::Set(_)), Quantifier::One) => false,
            (Some(KeyValue::Set(values)), Quantifier::All) => {
                values.iter().all(|value| holds(value))
            }
            (Some(KeyValue::Set(values)), Quantifier::Any) => {
                values.iter().any(|value| holds(value))
            }
        }
    }

    /// Returns `true` if the condition limits access to specific principals, accounts or networks.
    pub(crate) fn prevents_public_access(&self) -> bool {
        self.key.identifies_caller()
            && !self.operator.is_negated
            && !self.operator.holds_without_key()
            && self.expected.restricts_caller()
    }
}
