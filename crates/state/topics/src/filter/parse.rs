//! The structure of a policy, and its limits.

use serde_json::{Map, Value};

use super::error::{FilterError, invalid};
use super::matcher::{Matcher, OPERATORS};
use super::ranges::Groups;
use super::tables::Tables;
use super::{CONDITIONS_MAX, Conditions, FilterPolicy};
use crate::json;

const BYTES_MAX: usize = 262_144;
const COMPLEXITY_MAX: usize = 150;
/// Complexity counts a list of `anything-but` as one value, and so does not bound the work.
const COMPARISONS_MAX: usize = 1_000;
const WILDCARD_POINTS_MAX: usize = 100;
/// A policy within the other limits has fewer keys and values, unless it repeats keys.
const TOKENS_MAX: usize = 4_096;

// Complexity limits the number of matchers, each of which may need a group.
const _: () = assert!(COMPLEXITY_MAX + 2 * CONDITIONS_MAX <= Groups::MAX);

/// The parts of a policy that have been read.
#[derive(Default)]
struct Reader {
    paths: Vec<String>,
    /// For each condition, the matchers of which one has to match.
    matchers: Vec<Vec<Matcher>>,
    is_nested: bool,
    /// The keys that lead to the current value, each followed by a dot.
    path: String,
}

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
        // This is checked first, because the parsed form of many small values takes much memory.
        if json::count_tokens(text) > TOKENS_MAX {
            return too_many_values();
        }
        FilterPolicy::parse_stored(text)
    }

    /// Parses a policy that was accepted earlier, possibly by a version with fewer limits.
    pub fn parse_stored(text: &str) -> Result<Option<FilterPolicy>, FilterError> {
        let members = match serde_json::from_str(text) {
            _ if text.is_empty() => return Ok(None),
            Ok(Value::Object(members)) if members.is_empty() => return Ok(None),
            Ok(Value::Object(members)) => members,
            Ok(_) => return invalid("Filter is not an object"),
            Err(error) => return invalid(format_args!("failed to parse JSON. {error}")),
        };
        let mut reader = Reader::default();
        let alternatives = reader.read_object(&members, 1)?;
        drop(members);
        let complexities = alternatives.iter().map(|it| it.complexity);
        let matchers = reader.matchers.iter().flatten();
        if complexities.fold(0, usize::saturating_add) > COMPLEXITY_MAX {
            return invalid("Filter policy is too complex");
        }
        if matchers.map(Matcher::comparisons).sum::<usize>() > COMPARISONS_MAX {
            return too_many_values();
        }
        let points = reader.matchers.iter().map(|all| wildcard_points(all));
        if points.sum::<usize>() > WILDCARD_POINTS_MAX {
            return Err(FilterError::WildcardsInPolicy);
        }
        Ok(Some(FilterPolicy {
            paths: reader.paths,
            tables: Tables::new(reader.matchers),
            alternatives: alternatives.iter().map(|it| it.conditions).collect(),
            is_nested: reader.is_nested,
        }))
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
}

impl Reader {
    fn read_object(
        &mut self,
        members: &Map<String, Value>,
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
            let length = self.path.len();
            if key != "$or" {
                self.path.extend([key, "."]);
            }
            let of_key = match value {
                _ if key == "$or" => self.read_branches(value, depth)?,
                Value::Object(members) => self.read_object(members, depth + 1)?,
                Value::Array(values) => vec![self.read_condition(values, depth)?],
                _ => return invalid(format_args!("\"{key}\" must be an object or an array")),
            };
            self.path.truncate(length);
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
            all.extend(self.read_object(members, depth)?);
        }
        if branches.len() < 2 {
            return invalid("There must have at least 2 Objects in $or relationship.");
        }
        Ok(all)
    }

    fn read_condition(
        &mut self,
        values: &[Value],
        depth: usize,
    ) -> Result<Alternative, FilterError> {
        if values.is_empty() {
            return invalid("Empty arrays are not allowed");
        }
        let matchers = values
            .iter()
            .map(Matcher::parse)
            .collect::<Result<_, _>>()?;
        let position = self.paths.len();
        if position == CONDITIONS_MAX {
            return invalid("Filter policy can not have more than 5 keys");
        }
        self.paths.push(self.path.clone());
        self.matchers.push(matchers);
        Ok(Alternative {
            conditions: 1 << position,
            complexity: values.len() * depth,
        })
    }
}

fn too_many_values<T>() -> Result<T, FilterError> {
    invalid(format_args!(
        "Filter policy is too complex: Squorum does not support more than {COMPARISONS_MAX} values"
    ))
}

fn wildcard_points(matchers: &[Matcher]) -> usize {
    let points: Vec<_> = matchers.iter().flat_map(Matcher::wildcard_points).collect();
    points.iter().sum::<usize>() * points.len()
}
