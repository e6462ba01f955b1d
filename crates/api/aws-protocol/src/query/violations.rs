use std::fmt::Display;
use std::ops::RangeInclusive;

use super::pattern::Pattern;
use crate::echo;

/// Maximum number of violations reported in one error message.
const REPORTED_MAX: usize = 16;

/// Collects the constraint violations in a request and formats them as AWS does.
#[derive(Debug, Default)]
pub(super) struct Violations {
    constraints: Vec<String>,
    /// AWS normally reports violations as a list of failed constraints, but it uses a standalone
    /// message for certain patterns. This field holds the first such message. It is only reported
    /// if `constraints` is empty.
    sentence: Option<String>,
    omits_values: bool,
}

impl Violations {
    pub(super) fn without_values() -> Violations {
        Violations {
            omits_values: true,
            ..Violations::default()
        }
    }

    pub(super) fn missing(&mut self, location: &str) {
        self.constraint(None, location, "Member must not be null");
    }

    /// Reports a JSON value of the wrong type. The value is not quoted, because it may be large.
    pub(super) fn wrong_type(&mut self, location: &str, expected: &str) {
        if self.constraints.len() < REPORTED_MAX {
            self.constraints.push(format!(
                "Value at '{location}' failed to satisfy constraint: Member must be {expected}"
            ));
        }
    }

    pub(super) fn check_length(
        &mut self,
        value: &str,
        location: &str,
        length: usize,
        range: &RangeInclusive<usize>,
    ) {
        if length < *range.start() {
            let minimum = format_args!(
                "Member must have length greater than or equal to {}",
                range.start()
            );
            self.constraint(Some(value), location, minimum);
        } else if length > *range.end() {
            let maximum = format_args!(
                "Member must have length less than or equal to {}",
                range.end()
            );
            self.constraint(Some(value), location, maximum);
        }
    }

    pub(super) fn check_pattern(&mut self, value: &str, location: &str, pattern: Pattern) {
        if value.is_empty() || pattern.matches(value) {
            return;
        }
        match pattern.description() {
            Some(description) => {
                let sentence =
                    format!("The specified value for {location} is invalid. {description}");
                self.sentence.get_or_insert(sentence);
            }
            None => {
                let expression = pattern.as_str();
                let text = format!("Member must satisfy regular expression pattern: {expression}");
                self.constraint(Some(value), location, text);
            }
        }
    }

    pub(super) fn check_choice(&mut self, value: &str, location: &str, choices: &[&str]) {
        if !choices.contains(&value) {
            let choices = choices.join(", ");
            let text = format_args!("Member must satisfy enum value set: [{choices}]");
            self.constraint(Some(value), location, text);
        }
    }

    pub(super) fn check_integer(
        &mut self,
        value: &str,
        location: &str,
        range: &RangeInclusive<i64>,
    ) -> i64 {
        let Ok(number) = value.parse::<i64>() else {
            self.constraint(Some(value), location, "Member must be an integer");
            return 0;
        };
        if number < *range.start() {
            let minimum = format_args!(
                "Member must have value greater than or equal to {}",
                range.start()
            );
            self.constraint(Some(value), location, minimum);
        } else if number > *range.end() {
            let maximum = format_args!(
                "Member must have value less than or equal to {}",
                range.end()
            );
            self.constraint(Some(value), location, maximum);
        }
        number
    }

    fn constraint(&mut self, value: Option<&str>, location: &str, text: impl Display) {
        if self.constraints.len() < REPORTED_MAX {
            let value = match value {
                None => "null ".to_owned(),
                Some(_) if self.omits_values => String::new(),
                Some(value) => format!("'{}' ", echo(value)),
            };
            let location = echo(location);
            self.constraints.push(format!(
                "Value {value}at '{location}' failed to satisfy constraint: {text}"
            ));
        }
    }

    pub(super) fn into_text(self) -> Option<String> {
        let detected = match self.constraints.len() {
            0 => return self.sentence,
            1 => "1 validation error detected".to_owned(),
            count => format!("{count} validation errors detected"),
        };
        Some(format!("{detected}: {}", self.constraints.join("; ")))
    }
}
