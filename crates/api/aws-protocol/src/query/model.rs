//! Validation of request parameters against the shapes and constraints in a service model.

use std::ops::RangeInclusive;

use serde_json::{Map, Value};
use squorum_pipeline::ConditionKeys;

use super::parameters::{Node, Parameters};
pub use super::pattern::Pattern;
use super::violations::Violations;
use crate::truncate;

/// If a string exceeds its length limit by more than this many characters, we do not bother to
/// check it against its pattern.
const EXCESS_CHECKED_MAX: usize = 4_096;

#[derive(Debug)]
pub enum Shape {
    Text {
        characters: RangeInclusive<usize>,
        pattern: Pattern,
    },
    Choice(&'static [&'static str]),
    Integer(RangeInclusive<i64>),
    Boolean,
    /// Seconds since the Unix epoch, which may have a fraction. Only JSON requests have this shape.
    Timestamp,
    /// A list, encoded as `name.member.1`, `name.member.2` and so on.
    List {
        element: &'static Shape,
        count_max: usize,
    },
    /// A map, encoded as pairs such as `name.entry.1.key_name` and `name.entry.1.value_name`.
    Map {
        key_name: &'static str,
        value_name: &'static str,
        value: &'static Shape,
    },
    Structure(&'static [Field]),
}

#[derive(Debug)]
pub struct Field {
    pub name: &'static str,
    shape: &'static Shape,
    is_required: bool,
}

pub const fn required(name: &'static str, shape: &'static Shape) -> Field {
    Field {
        name,
        shape,
        is_required: true,
    }
}

pub const fn optional(name: &'static str, shape: &'static Shape) -> Field {
    Field {
        name,
        shape,
        is_required: false,
    }
}

pub const fn text(minimum: usize, maximum: usize, pattern: Pattern) -> Shape {
    Shape::Text {
        characters: minimum..=maximum,
        pattern,
    }
}

pub const fn list(element: &'static Shape, count_max: usize) -> Shape {
    Shape::List { element, count_max }
}

pub const fn map(key_name: &'static str, value_name: &'static str, value: &'static Shape) -> Shape {
    Shape::Map {
        key_name,
        value_name,
        value,
    }
}

/// Validates the parameters and converts them to JSON. Parameters that are not in the model are
/// ignored. On failure, returns a validation message in AWS's format.
pub fn read(fields: &[Field], parameters: &Parameters) -> Result<Value, String> {
    check(fields, parameters, Violations::default())
}

/// Like [`read`], but error messages do not quote the invalid value. IAM uses this format.
pub fn read_without_quoting(fields: &[Field], parameters: &Parameters) -> Result<Value, String> {
    check(fields, parameters, Violations::without_values())
}

/// Like [`read`], but for a request that is already a JSON object.
pub fn read_json(fields: &'static [Field], request: Value) -> Result<Value, String> {
    let mut violations = Violations::default();
    let value = json_value(&Shape::Structure(fields), request, "", &mut violations);
    violations.into_text().map_or(Ok(value), Err)
}

/// Returns the elements of the list called `name` in a decoded request.
pub fn elements<'a>(request: &'a Value, name: &str) -> std::slice::Iter<'a, Value> {
    let list = request.get(name).and_then(Value::as_array);
    list.map_or(&[][..], Vec::as_slice).iter()
}

/// Returns the condition keys for the `Tags` or `TagKeys` of a decoded request.
pub fn tag_condition_keys(request: &Value) -> ConditionKeys {
    fn pair(tag: &Value) -> (&str, &str) {
        let text = |name| tag.get(name).and_then(Value::as_str).unwrap_or_default();
        (text("Key"), text("Value"))
    }
    let mut keys = ConditionKeys::default();
    keys.add_request_tags(elements(request, "Tags").map(pair));
    keys.add_tag_keys(elements(request, "TagKeys").filter_map(Value::as_str));
    keys
}

fn check(
    fields: &[Field],
    parameters: &Parameters,
    mut violations: Violations,
) -> Result<Value, String> {
    let value = structure(fields, parameters.root(), "", &mut violations);
    match violations.into_text() {
        Some(text) => Err(text),
        None => Ok(value),
    }
}

fn structure(
    fields: &[Field],
    parameter: Node<'_>,
    location: &str,
    violations: &mut Violations,
) -> Value {
    let mut values = Map::new();
    for field in fields {
        let location = [location, &uncapitalized(field.name)].concat();
        let given = parameter.part(field.name);
        match given.and_then(|given| read_value(field.shape, given, &location, violations)) {
            Some(value) => {
                values.insert(field.name.to_owned(), value);
            }
            None if field.is_required => violations.missing(&location),
            None => {}
        }
    }
    Value::Object(values)
}

/// Converts a parameter to JSON and records any constraint violations. Returns `None` if a scalar
/// parameter has no value.
fn read_value(
    shape: &Shape,
    given: Node<'_>,
    location: &str,
    violations: &mut Violations,
) -> Option<Value> {
    match shape {
        Shape::Text {
            characters,
            pattern,
        } => {
            let text = given.value?;
            let length = text.chars().count();
            violations.check_length(text, location, length, characters);
            // Skip the pattern check for a very long value, which has already failed the length
            // check.
            if length <= characters.end().saturating_add(EXCESS_CHECKED_MAX) {
                violations.check_pattern(text, location, *pattern);
            }
            Some(text.into())
        }
        Shape::Choice(choices) => {
            let text = given.value?;
            violations.check_choice(text, location, choices);
            Some(text.into())
        }
        Shape::Integer(range) => {
            let text = given.value?;
            Some(violations.check_integer(text, location, range).into())
        }
        Shape::Boolean => {
            let text = given.value?;
            violations.check_choice(text, location, &["true", "false"]);
            Some((text == "true").into())
        }
        Shape::Timestamp => None,
        Shape::List { element, count_max } => {
            let elements = given.part("member").unwrap_or(given).elements();
            violations.check_length("", location, elements.len(), &(0..=*count_max));
            let elements = elements.into_iter().enumerate();
            let elements = elements.filter_map(|(index, given)| {
                let location = format!("{location}.{}.member", index + 1);
                read_value(element, given, &location, violations)
            });
            Some(elements.collect())
        }
        Shape::Map {
            key_name,
            value_name,
            value,
        } => {
            let entries = given.part("entry").unwrap_or(given).elements();
            let entries = entries.into_iter().filter_map(|entry| {
                let key = entry.text(key_name).unwrap_or_default();
                let given = entry.part(value_name).unwrap_or_else(|| Node::leaf(""));
                let location = format!("{location}.{}.member", truncate(key));
                Some((key, read_value(value, given, &location, violations)?))
            });
            Some(entries.collect())
        }
        Shape::Structure(fields) => {
            let location = format!("{location}.");
            Some(structure(fields, given, &location, violations))
        }
    }
}

/// Returns a value without the members that are not in the model, and records any violations.
fn json_value(shape: &Shape, given: Value, location: &str, violations: &mut Violations) -> Value {
    /// The end of the year 9999.
    const SECONDS_MAX: f64 = 253_402_300_799.0;
    let is_time = |seconds| (0.0..=SECONDS_MAX).contains(&seconds);
    let expected = match (shape, given) {
        (Shape::Structure(fields), Value::Object(mut given)) => {
            let mut values = Map::new();
            for field in *fields {
                let separator = if location.is_empty() { "" } else { "." };
                let location = [location, separator, &uncapitalized(field.name)].concat();
                match given.remove(field.name).filter(|it| !it.is_null()) {
                    Some(given) => {
                        let value = json_value(field.shape, given, &location, violations);
                        values.insert(field.name.to_owned(), value);
                    }
                    None if field.is_required => violations.missing(&location),
                    None => {}
                }
            }
            return values.into();
        }
        (Shape::List { element, count_max }, Value::Array(given)) => {
            violations.check_length("", location, given.len(), &(0..=*count_max));
            let elements = given.into_iter().zip(1..).map(|(given, number)| {
                let location = format!("{location}.{number}.member");
                json_value(element, given, &location, violations)
            });
            return elements.collect();
        }
        (Shape::Timestamp, given) if given.as_f64().is_some_and(is_time) => return given,
        (Shape::Integer(range), Value::Number(number)) => {
            return (violations.check_integer(&number.to_string(), location, range)).into();
        }
        // An integer is a string if it comes from the query string.
        (Shape::Text { .. } | Shape::Choice(_) | Shape::Integer(_), Value::String(text)) => {
            return read_value(shape, Node::leaf(&text), location, violations).unwrap_or_default();
        }
        (Shape::Boolean, given @ Value::Bool(_)) => return given,
        (Shape::Boolean, _) => "a boolean",
        (Shape::Text { .. } | Shape::Choice(_), _) => "a string",
        (Shape::Integer(_), _) => "an integer",
        (Shape::Timestamp, _) => "a number of seconds between the years 1970 and 9999",
        (Shape::List { .. }, _) => "a list",
        (Shape::Structure(_) | Shape::Map { .. }, _) => "a structure",
    };
    violations.wrong_type(location, expected);
    Value::Null
}

/// Lowercases the first letter of a member name, as AWS does in validation errors.
fn uncapitalized(name: &str) -> String {
    let mut characters = name.chars();
    let first = characters.next().map(|first| first.to_ascii_lowercase());
    first.into_iter().chain(characters).collect()
}
