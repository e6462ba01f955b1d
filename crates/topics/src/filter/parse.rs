//! The structure of a policy, and its limits.

use serde_json::{Map, Value};

use super::error::{FilterError, invalid};
use super::matcher::{Matcher, OPERATORS};
use super::{CONDITIONS_MAX, Condition, Conditions, FilterPolicy};

const BYTES_MAX: usize = 262_144;
const COMPLEXITY_MAX: usize = 150;
/// Complexity counts a list of `anything-but` as one value, and so does not bound the work.
const COMPARISONS_MAX: usize = 1_000;
const WILDCARD_POINTS_MAX: usize = 100;

#[derive(Clone, Copy)]
struct Alternative {
    conditions: Conditions,
    /// The product over its conditions of values times depth.
    complexity: usize,
}

impl FilterPolicy {
    /// `None` for the empty text and the empty object, which stand for no policy.
    pub fn parse(text: &str) -> Result<Option<FilterPolicy>, FilterError> {
        if text.len() > BYTES_MAX {
            return invalid("must be at most 262144 bytes long in UTF-8 encoding");
        }
        let members = match serde_json::from_str(text) {
            _ if text.is_empty() => return Ok(None),
            Ok(Value::Object(members)) if members.is_empty() => return Ok(None),
            Ok(Value::Object(members)) => members,
            Ok(_) => return invalid("Filter is not an object"),
            Err(error) => return invalid(format_args!("failed to parse JSON. {error}")),
        };
        let mut policy = FilterPolicy {
            conditions: Vec::new(),
            alternatives: Vec::new(),
            is_nested: false,
        };
        let alternatives = policy.read_object(&members, "", 1)?;
        let complexities = alternatives.iter().map(|it| it.complexity);
        let matchers = policy.conditions.iter().flat_map(|it| &it.matchers);
        if complexities.fold(0, usize::saturating_add) > COMPLEXITY_MAX {
            return invalid("Filter policy is too complex");
        }
        if matchers.map(Matcher::comparisons).sum::<usize>() > COMPARISONS_MAX {
            return invalid(format_args!(
                "Filter policy is too complex: Squorum does not support more than \
                 {COMPARISONS_MAX} values"
            ));
        }
        if policy.conditions.iter().map(wildcard_points).sum::<usize>() > WILDCARD_POINTS_MAX {
            return Err(FilterError::WildcardsInPolicy);
        }
        policy.alternatives = alternatives.iter().map(|it| it.conditions).collect();
        Ok(Some(policy))
    }

    /// A policy's text without blanks; keys and numbers stay as they are written.
    pub fn compact(text: &str) -> String {
        let (mut is_quoted, mut is_escaped) = (false, false);
        let is_kept = |character: &char| {
            is_quoted ^= *character == '"' && !is_escaped;
            is_escaped = *character == '\\' && !is_escaped;
            is_quoted || !character.is_ascii_whitespace()
        };
        text.chars().filter(is_kept).collect()
    }

    fn read_object(
        &mut self,
        members: &Map<String, Value>,
        path: &str,
        depth: usize,
    ) -> Result<Vec<Alternative>, FilterError> {
        if members.is_empty() {
            return invalid("Empty objects are not allowed");
        }
        self.is_nested |= depth > 1;
        let mut all = vec![Alternative {
            conditions: 0,
            complexity: 1,
        }];
        for (key, value) in members {
            let below = format!("{path}{key}.");
            let of_key = match value {
                _ if key == "$or" => self.read_branches(value, path, depth)?,
                Value::Object(members) => self.read_object(members, &below, depth + 1)?,
                Value::Array(values) => vec![self.read_condition(values, below, depth)?],
                _ => return invalid(format_args!("\"{key}\" must be an object or an array")),
            };
            let pairs = all.iter().flat_map(|one| {
                of_key.iter().map(|other| Alternative {
                    conditions: one.conditions | other.conditions,
                    complexity: one.complexity.saturating_mul(other.complexity),
                })
            });
            all = pairs.collect();
        }
        Ok(all)
    }

    fn read_branches(
        &mut self,
        branches: &Value,
        path: &str,
        depth: usize,
    ) -> Result<Vec<Alternative>, FilterError> {
        let Value::Array(branches) = branches else {
            return invalid("It must be an Array followed with $or.");
        };
        let mut all = Vec::new();
        for branch in branches {
            let Value::Object(members) = branch else {
                return invalid("Only JSON object is allowed in array of $or relationship.");
            };
            if let Some(name) = OPERATORS.iter().find(|name| members.contains_key(**name)) {
                return invalid(format_args!(
                    "{name} is Ruler reserved fieldName which cannot be used inside $or."
                ));
            }
            all.extend(self.read_object(members, path, depth)?);
        }
        if branches.len() < 2 {
            return invalid("There must have at least 2 Objects in $or relationship.");
        }
        Ok(all)
    }

    fn read_condition(
        &mut self,
        values: &[Value],
        path: String,
        depth: usize,
    ) -> Result<Alternative, FilterError> {
        if values.is_empty() {
            return invalid("Empty arrays are not allowed");
        }
        let matchers = values
            .iter()
            .map(Matcher::parse)
            .collect::<Result<_, _>>()?;
        let position = self.conditions.len();
        if position == CONDITIONS_MAX {
            return invalid("Filter policy can not have more than 5 keys");
        }
        self.conditions.push(Condition { path, matchers });
        Ok(Alternative {
            conditions: 1 << position,
            complexity: values.len() * depth,
        })
    }
}

fn wildcard_points(condition: &Condition) -> usize {
    let points: Vec<_> = condition
        .matchers
        .iter()
        .flat_map(Matcher::wildcard_points)
        .collect();
    points.iter().sum::<usize>() * points.len()
}
