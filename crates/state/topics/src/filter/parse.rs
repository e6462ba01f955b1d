//! Parses filter policies and enforces their size limits.

use serde_json::{Map, Value};

use super::error::{FilterError, invalid};
use super::matcher::{Matcher, OPERATORS};
use super::ranges::Groups;
use super::tables::Tables;
use super::{CONDITIONS_MAX, Conditions, FilterPolicy};
use crate::json;

const BYTES_MAX: usize = 262_144;
const COMPLEXITY_MAX: usize = 150;
/// Maximum number of values in a policy. We need this in addition to the complexity limit, which
/// counts an entire `anything-but` list as one value and therefore does not bound the cost of
/// evaluating the policy.
const COMPARISONS_MAX: usize = 1_000;
const WILDCARD_POINTS_MAX: usize = 100;
/// Maximum number of JSON keys and values in a policy. This limit only matters if the policy has
/// duplicate keys. Without duplicates, a policy this large would be rejected by one of the other
/// limits anyway.
const TOKENS_MAX: usize = 4_096;

// Check that the `Groups` bit set is large enough. In the worst case every matcher needs its own
// bit, and `COMPLEXITY_MAX` limits the number of matchers in a policy.
const _: () = assert!(COMPLEXITY_MAX + 2 * CONDITIONS_MAX <= Groups::MAX);

/// Parser state that accumulates the conditions of a policy.
#[derive(Default)]
struct Reader {
    paths: Vec<String>,
    /// The matchers of each condition. A condition is satisfied if any of its matchers matches.
    matchers: Vec<Vec<Matcher>>,
    is_nested: bool,
    /// The path to the value that is being parsed. Every key in the path is followed by a dot.
    path: String,
}

#[derive(Clone, Copy)]
struct Alternative {
    conditions: Conditions,
    /// The complexity score of this alternative, which is the product of its conditions' scores. A
    /// condition's score is its number of values multiplied by its nesting depth.
    complexity: usize,
}

impl FilterPolicy {
    /// Parses and validates a policy. Returns `None` for an empty string or an empty object, both
    /// of which mean "no filter".
    pub fn parse(text: &str) -> Result<Option<FilterPolicy>, FilterError> {
        if text.len() > BYTES_MAX {
            return invalid("must be at most 262144 bytes long in UTF-8 encoding");
        }
        // Check the token count before parsing, because a document with many small values uses a
        // lot of memory once parsed.
        if json::count_tokens(text) > TOKENS_MAX {
            return too_many_values();
        }
        FilterPolicy::parse_stored(text)
    }

    /// Parses a policy that has already been accepted and stored. This skips some size checks,
    /// because the policy may have been accepted by a version that did not have them.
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
        FilterPolicy::build(reader, &alternatives).map(Some)
    }

    /// Builds a policy from one of Lambda's event patterns, which have the same syntax.
    ///
    /// An `anything-but` rule that excludes every string would make a mapping delete its messages,
    /// so such an exclusion is ignored. The second result is `true` if the pattern has one.
    pub fn from_event_pattern(
        members: &Map<String, Value>,
    ) -> Result<(FilterPolicy, bool), FilterError> {
        let mut reader = Reader::default();
        let alternatives = reader.read_object(members, 1)?;
        let mut has_total_exclusion = false;
        for matcher in reader.matchers.iter_mut().flatten() {
            has_total_exclusion |= matcher.remove_total_exclusions();
        }
        Ok((
            FilterPolicy::build(reader, &alternatives)?,
            has_total_exclusion,
        ))
    }

    fn build(reader: Reader, alternatives: &[Alternative]) -> Result<FilterPolicy, FilterError> {
        let complexities = alternatives.iter().map(|it| it.complexity);
        let matchers = reader.matchers.iter().flatten();
        if complexities.fold(0, usize::saturating_add) > COMPLEXITY_MAX {
            return invalid("Filter policy is too complex");
        }
        if matchers.clone().map(Matcher::comparisons).sum::<usize>() > COMPARISONS_MAX {
            return too_many_values();
        }
        let points = reader.matchers.iter().map(|all| wildcard_points(all));
        if points.sum::<usize>() > WILDCARD_POINTS_MAX {
            return Err(FilterError::WildcardsInPolicy);
        }
        Ok(FilterPolicy {
            excludes_empty_affix: matchers.clone().any(Matcher::excludes_empty_affix),
            paths: reader.paths,
            tables: Tables::new(reader.matchers),
            alternatives: alternatives.iter().map(|it| it.conditions).collect(),
            is_nested: reader.is_nested,
        })
    }

    /// Removes insignificant whitespace from a policy, leaving keys and numbers exactly as written.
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
