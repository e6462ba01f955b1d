use super::operator::{Comparison, Relation};
use crate::context::Context;
use crate::error::Malformed;
use crate::json::Json;
use crate::pattern::{ArnPattern, Case, Pattern, Syntax};
use crate::values::{Arn, Date, Network, parse_address, parse_number};

/// The budget steps charged for evaluating a condition. Each value in the request costs
/// `VALUE_STEPS`, plus `COMPARISON_STEPS` for every policy value that it is compared with.
const VALUE_STEPS: usize = 32;
const COMPARISON_STEPS: usize = 4;

/// The values that a condition compares against. They are parsed in advance into the type that the
/// condition's operator needs.
#[derive(Clone, Debug)]
pub(super) enum Expected {
    Text(Vec<Pattern>),
    TextIgnoringCase(Vec<Pattern>),
    Like(Vec<Pattern>),
    Arn(Vec<ArnPattern>),
    Number(Relation, Vec<f64>),
    Date(Relation, Vec<Date>),
    Bool(Vec<bool>),
    Address(Vec<Network>),
    Binary(Vec<String>),
    /// The values of a `Null` condition. The value `true` requires the key to be absent.
    Absence(Vec<bool>),
}

impl Expected {
    pub(super) fn parse(
        comparison: Comparison,
        values: &Json,
        has_variables: bool,
    ) -> Result<Expected, Malformed> {
        let values = values.scalars()?;
        let patterns = |wildcards| {
            let syntax = Syntax {
                wildcards,
                variables: has_variables,
            };
            let values = values.iter();
            values.map(|value| Pattern::parse(value, syntax)).collect()
        };
        Ok(match comparison {
            Comparison::Text => Expected::Text(patterns(false)),
            Comparison::TextIgnoringCase => Expected::TextIgnoringCase(patterns(false)),
            Comparison::Like => Expected::Like(patterns(true)),
            Comparison::Arn => {
                let syntax = Syntax {
                    wildcards: true,
                    variables: has_variables,
                };
                // Skip values that are not ARNs, because they can never match.
                let arns = values.iter();
                let arns = arns.filter_map(|value| ArnPattern::parse(value, syntax));
                Expected::Arn(arns.collect())
            }
            Comparison::Number(relation) => Expected::Number(relation, all(&values, parse_number)?),
            Comparison::Date(relation) => Expected::Date(relation, all(&values, Date::parse)?),
            Comparison::Bool => Expected::Bool(all(&values, parse_bool)?),
            Comparison::Address => Expected::Address(all(&values, Network::parse)?),
            Comparison::Binary => {
                let values = values.iter();
                Expected::Binary(values.map(|&value| value.to_owned()).collect())
            }
            Comparison::Absence => Expected::Absence(all(&values, parse_bool)?),
        })
    }

    /// Checks whether a value from the request matches any of the values in the policy.
    ///
    /// Returns `None` if the request's value has the wrong type. In that case the condition is
    /// false, even if its operator is negated.
    pub(super) fn matches(&self, value: &str, context: &Context<'_>) -> Option<bool> {
        context.budget.spend(self.steps(value)).then_some(())?;
        Some(match self {
            Expected::Text(patterns) | Expected::Like(patterns) => {
                Pattern::any_matches(patterns, value, Case::Sensitive, context)
            }
            Expected::TextIgnoringCase(patterns) => {
                let mut patterns = patterns.iter();
                patterns.any(|pattern| pattern.equals_ignoring_case(value, context))
            }
            Expected::Arn(patterns) => {
                let arn = Arn::parse(value);
                arn.is_some_and(|arn| {
                    patterns
                        .iter()
                        .any(|pattern| pattern.matches(&arn, context))
                })
            }
            Expected::Number(relation, numbers) => {
                let number = parse_number(value)?;
                numbers
                    .iter()
                    .any(|expected| relation.holds(&number, expected))
            }
            Expected::Date(relation, dates) => {
                let date = Date::parse(value)?;
                dates.iter().any(|expected| relation.holds(&date, expected))
            }
            Expected::Bool(expected) => expected.contains(&parse_bool(value)?),
            Expected::Address(networks) => {
                let address = parse_address(value)?;
                networks.iter().any(|network| network.contains(address))
            }
            Expected::Binary(expected) => expected.iter().any(|expected| expected == value),
            Expected::Absence(expected) => expected.contains(&false),
        })
    }

    /// Returns the number of budget steps to charge for a call to [`Expected::matches`]. This does
    /// not include pattern matching, which is charged separately.
    fn steps(&self, value: &str) -> usize {
        let (comparisons, parsed_bytes) = match self {
            Expected::Text(_) | Expected::TextIgnoringCase(_) | Expected::Like(_) => (0, 0),
            Expected::Arn(_) => (0, value.len()),
            Expected::Number(_, all) => (all.len(), 4 * value.len()),
            Expected::Date(_, all) => (all.len(), 4 * value.len()),
            Expected::Address(all) => (all.len(), value.len()),
            Expected::Bool(all) | Expected::Absence(all) => (all.len(), 0),
            Expected::Binary(all) => (all.len() * (1 + value.len() / 64), 0),
        };
        VALUE_STEPS + comparisons * COMPARISON_STEPS + parsed_bytes
    }

    /// Returns `true` if these values limit who can make a request. This is not the case if any
    /// value is broad enough to match every caller.
    pub(super) fn restricts_caller(&self) -> bool {
        match self {
            Expected::Text(_) | Expected::TextIgnoringCase(_) | Expected::Binary(_) => true,
            Expected::Like(patterns) => !patterns.iter().any(Pattern::matches_anything),
            Expected::Arn(patterns) => !patterns.iter().any(ArnPattern::matches_any_account),
            Expected::Address(networks) => !networks.iter().any(Network::is_public),
            _ => false,
        }
    }
}

fn all<T>(values: &[&str], parse: impl Fn(&str) -> Option<T>) -> Result<Vec<T>, Malformed> {
    let invalid = |it| Malformed::Legacy(format!("{it:?} is not valid for its condition operator"));
    let values = values.iter().map(|it| parse(it).ok_or_else(|| invalid(it)));
    values.collect()
}

fn parse_bool(text: &str) -> Option<bool> {
    if text.eq_ignore_ascii_case("true") {
        return Some(true);
    }
    text.eq_ignore_ascii_case("false").then_some(false)
}
