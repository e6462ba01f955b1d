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
use crate::pattern::Pattern;

/// The effect of the statement that a condition belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    Allow,
    Deny,
}

/// A condition operator applied to one condition key.
#[derive(Clone, Debug)]
pub(crate) struct Condition {
    key: Key,
    /// The name of the key in lowercase.
    key_name: Box<str>,
    operator: Operator,
    expected: Expected,
}

impl Condition {
    /// Parses a statement's `Condition` element. The element maps each operator to an object of
    /// condition keys and their values.
    pub(crate) fn parse_all(json: &Json, has_variables: bool) -> Result<Vec<Condition>, Malformed> {
        let mut conditions = Vec::new();
        for (name, keys) in json.fields()?.iter() {
            let operator = Operator::parse(name)
                .ok_or_else(|| Malformed::Syntax(format!("unknown condition operator {name:?}")))?;
            for (key, values) in keys.fields()?.iter() {
                conditions.push(Condition {
                    key: Key::parse(key),
                    key_name: key.to_lowercase().into(),
                    operator,
                    expected: Expected::parse(operator.comparison, values, has_variables)?,
                });
            }
        }
        Ok(conditions)
    }

    pub(crate) fn holds(&self, context: &Context<'_>, effect: Effect) -> bool {
        if context.keys.is_unknown(&self.key_name) {
            return false;
        }
        let value = context.value(&self.key);
        if let Expected::Absence(expected) = &self.expected {
            return context.budget.spend(expected.len()) && expected.contains(&value.is_none());
        }
        let holds = |value: &str| {
            let matches = self.expected.matches(value, context);
            matches.is_some_and(|matches| matches != self.operator.is_negated)
        };
        if let Some(claims) = self.key.claims(context.caller) {
            return self.holds_for_claims(&claims, effect, holds);
        }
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

    /// Evaluates the condition on the claims of a token. The issuer decides whether a claim is a list
    /// and how its name is spelled, and neither choice may weaken a policy. Unless the operator says
    /// otherwise, a `Deny` therefore needs one matching value, and an `Allow` needs all to match.
    fn holds_for_claims(
        &self,
        claims: &[&[String]],
        effect: Effect,
        holds: impl Fn(&str) -> bool,
    ) -> bool {
        let holds_for_claim = |values: &&[String]| match (self.operator.quantifier, effect) {
            (Quantifier::Any, _) | (Quantifier::One, Effect::Deny) => {
                values.iter().any(|value| holds(value))
            }
            (Quantifier::All, _) | (Quantifier::One, Effect::Allow) => {
                values.iter().all(|value| holds(value))
            }
        };
        match effect {
            Effect::Deny => claims.iter().any(holds_for_claim),
            Effect::Allow => claims.iter().all(holds_for_claim),
        }
    }

    /// Returns the lowercase name of the key and the patterns, if the condition holds only when the
    /// key is present and matches one of them.
    pub(crate) fn required_text(&self) -> Option<(&str, &[Pattern])> {
        let (Expected::Text(patterns)
        | Expected::TextIgnoringCase(patterns)
        | Expected::Like(patterns)) = &self.expected
        else {
            return None;
        };
        let is_required = !self.operator.is_negated && !self.operator.holds_without_key();
        is_required.then_some((&self.key_name, patterns))
    }

    /// Returns `true` if the condition limits access to specific principals, accounts or networks.
    pub(crate) fn prevents_public_access(&self) -> bool {
        self.key.identifies_caller()
            && !self.operator.is_negated
            && !self.operator.holds_without_key()
            && self.expected.restricts_caller()
    }
}
