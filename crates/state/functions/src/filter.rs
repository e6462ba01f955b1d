//! The filter criteria of an event source mapping.
//!
//! A pattern has the syntax of an SNS filter policy, so it is evaluated by the same code. Unlike a
//! policy, however, a pattern has no limit on its keys or values. A pattern that is too large for
//! one policy is therefore split into several.

use serde_json::{Map, Value, json};
use squorum_topics::json::Document;
use squorum_topics::{FilterPolicy, Filterable};
use thiserror::Error;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("invalid filter pattern")]
pub struct InvalidPattern;

/// A list of patterns, of which a message must match at least one.
#[derive(Debug, Default)]
pub struct EventFilter(Vec<Pattern>);

#[derive(Debug)]
struct Pattern {
    /// Whether the pattern tests members of the body, so that it cannot match a plain text.
    needs_json_body: bool,
    condition: Condition,
}

#[derive(Debug)]
enum Condition {
    Policy {
        policy: Box<FilterPolicy>,
        has_total_exclusion: bool,
    },
    All(Vec<Condition>),
    Any(Vec<Condition>),
}

impl EventFilter {
    /// Parses patterns that may already be stored. See also [`check_new`](Self::check_new).
    pub fn parse(patterns: &[String]) -> Result<EventFilter, InvalidPattern> {
        let pattern = |text: &String| {
            let value: Value = serde_json::from_str(text).map_err(|_| InvalidPattern)?;
            Ok(Pattern {
                needs_json_body: value["body"].is_object(),
                condition: Condition::parse(&[], &value)?,
            })
        };
        patterns
            .iter()
            .map(pattern)
            .collect::<Result<_, _>>()
            .map(EventFilter)
    }

    /// Checks the patterns that replace `stored`. Only a pattern that is already stored may have a
    /// [total exclusion](Self::has_total_exclusion), because earlier versions accepted those.
    pub fn check_new(patterns: &[String], stored: &[String]) -> Result<(), InvalidPattern> {
        let value = |text: &String| serde_json::from_str::<Value>(text).ok();
        for pattern in patterns {
            if EventFilter::parse(std::slice::from_ref(pattern))?.has_total_exclusion()
                && !stored.iter().any(|old| value(old) == value(pattern))
            {
                return Err(InvalidPattern);
            }
        }
        Ok(())
    }

    /// Returns `true` if an `anything-but` rule excludes every string, as an empty prefix does. The
    /// filter ignores such an exclusion, so that it does not cause every message to be deleted.
    pub fn has_total_exclusion(&self) -> bool {
        self.0.iter().any(|it| it.condition.has_total_exclusion())
    }

    /// Returns `true` if the filter has no patterns, which means that it accepts every message.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns `true` if a message passes the filter. `metadata` is the message's record in the
    /// event without its body, as a JSON object that has at least one member.
    pub fn accepts(&self, body: &str, metadata: &str) -> bool {
        let is_json =
            Document::parse(body).is_some_and(|it| it.root().is_object() || it.root().is_array());
        let members = metadata.strip_prefix('{').unwrap_or(metadata);
        let record = match is_json {
            true => format!(r#"{{"body":{body},{members}"#),
            false => format!(r#"{{"body":{},{members}"#, Value::from(body)),
        };
        let record = Filterable::from_body(record.as_bytes());
        let mut patterns = self.0.iter().filter(|it| is_json || !it.needs_json_body);
        self.is_empty() || patterns.any(|pattern| pattern.condition.holds(&record))
    }
}

impl Condition {
    /// Parses the part of a pattern that applies to the value at `path`. The depth of the recursion
    /// is limited, because serde_json limits the nesting of the pattern.
    fn parse(path: &[&str], value: &Value) -> Result<Condition, InvalidPattern> {
        let wrap = |inner, key: &&str| Value::Object(Map::from_iter([((*key).to_owned(), inner)]));
        let Value::Object(whole) = path.iter().rev().fold(value.clone(), wrap) else {
            return Err(InvalidPattern);
        };
        if let Ok((policy, has_total_exclusion)) = FilterPolicy::from_event_pattern(&whole) {
            return Ok(Condition::Policy {
                policy: Box::new(policy),
                has_total_exclusion,
            });
        }
        // The pattern is either too large or invalid. If it is invalid, one of its parts is too.
        match value {
            Value::Object(members) if !members.is_empty() => {
                let parts = members
                    .iter()
                    .map(|(key, member)| match (key.as_str(), member) {
                        ("$or", Value::Array(branches))
                            if branches.len() > 1 && branches.iter().all(Value::is_object) =>
                        {
                            Condition::any(path, branches)
                        }
                        ("$or", _) => Err(InvalidPattern),
                        (key, _) => Condition::parse(&[path, &[key]].concat(), member),
                    });
                parts.collect::<Result<_, _>>().map(Condition::All)
            }
            Value::Array(values) if values.len() > 1 => {
                let (first, second) = values.split_at(values.len() / 2);
                Condition::any(path, &[json!(first), json!(second)])
            }
            _ => Err(InvalidPattern),
        }
    }

    fn any(path: &[&str], alternatives: &[Value]) -> Result<Condition, InvalidPattern> {
        let parts = alternatives.iter().map(|it| Condition::parse(path, it));
        parts.collect::<Result<_, _>>().map(Condition::Any)
    }

    fn has_total_exclusion(&self) -> bool {
        match self {
            Condition::Policy {
                has_total_exclusion,
                ..
            } => *has_total_exclusion,
            Condition::All(parts) | Condition::Any(parts) => {
                parts.iter().any(Condition::has_total_exclusion)
            }
        }
    }

    fn holds(&self, record: &Filterable) -> bool {
        match self {
            Condition::Policy { policy, .. } => policy.matches(record),
            Condition::All(parts) => parts.iter().all(|part| part.holds(record)),
            Condition::Any(parts) => parts.iter().any(|part| part.holds(record)),
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn accepts(pattern: &str, body: &str) -> bool {
        let filter = EventFilter::parse(&[pattern.to_owned()]).unwrap();
        filter.accepts(body, r#"{"eventSource":"aws:sqs"}"#)
    }

    #[test]
    fn numbers_are_compared_by_value() {
        let groups: [&[&str]; 7] = [
            &[
                "300",
                "300.0",
                "3e2",
                "3E+2",
                "30000e-2",
                "300.000000000000000000000000",
            ],
            &["0", "-0", "0.0", "-0.0", "0e9"],
            &["-300", "-3e2"],
            &[
                "0.12345678901234567",
                "0.1234567890123456700",
                "12345678901234567e-17",
            ],
            &[
                "9007199254740992",
                "9007199254740992.0",
                "9.007199254740992e15",
            ],
            &["1e23", "100000000000000000000000", "10.0e22"],
            &["1.5e-300", "15e-301", "0.0150e-298"],
        ];
        let numbers = (0..)
            .zip(groups)
            .flat_map(|(group, all)| all.iter().map(move |it| (group, it)));
        for (group, rule) in numbers.clone() {
            for (other, number) in numbers.clone() {
                for body in [
                    format!(r#"{{"n":{number}}}"#),
                    format!(r#"{{"n":[[{number}]]}}"#),
                ] {
                    let has = |rules: String| accepts(&format!(r#"{{"body":{rules}}}"#), &body);
                    let found = [
                        has(format!(r#"{{"n":["x",{rule}]}}"#)),
                        has(format!(r#"{{"$or":[{{"m":[1]}},{{"n":[{rule}]}}]}}"#)),
                        has(format!(r#"{{"n":[{{"numeric":["=",{rule}]}}]}}"#)),
                        !has(format!(r#"{{"n":[{{"anything-but":[7,{rule}]}}]}}"#)),
                    ];
                    assert_eq!(found, [group == other; 4], "{rule} on {body}");
                }
            }
        }
    }

    #[test]
    fn large_integers_are_not_confused_with_their_neighbours() {
        for (rule, number, expected) in [
            ("9007199254740992", "9007199254740993", false),
            (
                r#"{"anything-but":9007199254740992}"#,
                "9007199254740993",
                true,
            ),
            (
                r#"{"numeric":[">",9007199254740992]}"#,
                "9007199254740993",
                true,
            ),
            (
                r#"{"numeric":["<",-9007199254740992]}"#,
                "-9007199254740993",
                true,
            ),
            (
                r#"{"numeric":[">=",9007199254740996]}"#,
                "9007199254740995",
                false,
            ),
            ("1.2345678901234567e18", "1234567890123456700", true),
            ("100000000000000000000001", "100000000000000000000001", true),
        ] {
            let pattern = format!(r#"{{"body":{{"n":[{rule}]}}}}"#);
            let body = format!(r#"{{"n":{number}}}"#);
            assert_eq!(accepts(&pattern, &body), expected, "{rule} on {number}");
        }
    }

    #[test]
    fn a_total_exclusion_is_rejected_if_it_is_new_and_ignored_if_it_is_stored() {
        for excluded in [
            json!({"prefix": ""}),
            json!({"suffix": ""}),
            json!({"prefix": ["x", ""]}),
            json!({"suffix": {"equals-ignore-case": ""}}),
            json!({"wildcard": "*"}),
        ] {
            let rules = json!([{"anything-but": excluded}]);
            let many = Vec::from_iter(0..400);
            for pattern in [
                json!({"body": {"a": rules}}),
                json!({"$or": [{"body": {"a": rules}}, {"body": {"b": many}}]}),
            ] {
                let (new, stored) = ([pattern.to_string()], [format!("{pattern:#}")]);
                assert_eq!(EventFilter::check_new(&new, &[]), Err(InvalidPattern));
                assert_eq!(EventFilter::check_new(&new, &stored), Ok(()));
                assert!(accepts(&new[0], r#"{"a":"text"}"#), "{pattern}");
                assert!(!accepts(&new[0], r#"{"c":"text"}"#), "{pattern}");
            }
        }
        let allowed = r#"{"a":[{"prefix":""},{"anything-but":{"equals-ignore-case":""}}]}"#;
        assert_eq!(EventFilter::check_new(&[allowed.to_owned()], &[]), Ok(()));
    }

    #[test]
    fn the_body_and_its_pattern_must_be_of_the_same_kind() {
        assert!(accepts(r#"{"body":["plain"]}"#, "plain"));
        assert!(!accepts(r#"{"body":[{"prefix":"{"}]}"#, "{}"));
        assert!(accepts(r#"{"body":{"a":[{"exists":false}]}}"#, "{}"));
        assert!(!accepts(r#"{"body":{"a":[{"exists":false}]}}"#, "plain"));
        assert!(accepts(r#"{"eventSource":["aws:sqs"]}"#, "plain"));
    }

    #[test]
    fn a_pattern_may_exceed_the_limits_of_a_filter_policy() {
        let values = Vec::from_iter(0..400);
        let pattern = json!({"body": {
            "a": [1], "b": [1], "c": [1], "d": [1], "e": [1], "f": values,
            "$or": [{"g": [1]}, {"h": [1]}],
        }});
        let body = |a, f, h| json!({"a": a, "b": 1, "c": 1, "d": 1, "e": 1, "f": f, "h": h});
        let accepts = |body: Value| accepts(&pattern.to_string(), &body.to_string());
        assert!(accepts(body(1, 399, 1)));
        assert!(
            ![body(2, 399, 1), body(1, 400, 1), body(1, 0, 2)]
                .into_iter()
                .any(accepts)
        );
    }

    #[test]
    fn invalid_patterns_are_rejected() {
        for pattern in [
            "null",
            "simple string",
            "{}",
            "[1,2]",
            r#"{"a":"b"}"#,
            r#"{"a":[]}"#,
            r#"{"a":[1,{"unknown":1}]}"#,
            r#"{"$or":[{"a":[1]}]}"#,
            r#"{"a":{"$or":[[1],[2]]}}"#,
        ] {
            assert!(
                EventFilter::parse(&[pattern.to_owned()]).is_err(),
                "{pattern}"
            );
        }
    }
}
