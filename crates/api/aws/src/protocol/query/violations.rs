use std::fmt::Display;
use std::ops::RangeInclusive;

use super::pattern::Pattern;
use crate::protocol::echo;

/// Maximum number of violations reported in one error message.
const TOLD_MAX: usize = 16;

/// Collects the constraint violations in a request and formats them as AWS does.
#[derive(Debug, Default)]
pub(super) struct Violations {
    constraints: Vec<String>,
    /// The message for the first violation that AWS reports as a standalone sentence. It is used
    /// only if `constraints` is empty.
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

    pub(super) fn missing(&mut self, place: &str) {
        self.constraint(None, place, "Member must not be null");
    }

    pub(super) fn check_length(
        &mut self,
        value: &str,
        place: &str,
        length: usize,
        range: &RangeInclusive<usize>,
    ) {
        if length < *range.start() {
            let least = format_args!(
                "Member must have length greater than or equal to {}",
                range.start()
            );
            self.constraint(Some(value), place, least);
        } else if length > *range.end() {
            let most = format_args!(
                "Member must have length less than or equal to {}",
                range.end()
            );
            self.constraint(Some(value), place, most);
        }
    }

    pub(super) fn check_pattern(&mut self, value: &str, place: &str, pattern: Pattern) {
        if value.is_empty() || pattern.fits(value) {
            return;
        }
        match pattern.in_words() {
            Some(words) => {
                let sentence = format!("The specified value for {place} is invalid. {words}");
                self.sentence.get_or_insert(sentence);
            }
            None => {
                let expression = pattern.as_str();
                let text = format!("Member must satisfy regular expression pattern: {expression}");
                self.constraint(Some(value), place, text);
            }
        }
    }

    pub(super) fn check_choice(&mut self, value: &str, place: &str, choices: &[&str]) {
        if !choices.contains(&value) {
            let choices = choices.join(", ");
            let text = format_args!("Member must satisfy enum value set: [{choices}]");
            self.constraint(Some(value), place, text);
        }
    }

    pub(super) fn check_integer(
        &mut self,
        value: &str,
        place: &str,
        range: &RangeInclusive<i64>,
    ) -> i64 {
        let Ok(number) = value.parse::<i64>() else {
            self.constraint(Some(value), place, "Member must be an integer");
            return 0;
        };
        if number < *range.start() {
            let least = format_args!(
                "Member must have value greater than or equal to {}",
                range.start()
            );
            self.constraint(Some(value), place, least);
        } else if number > *range.end() {
            let most = format_args!(
                "Member must have value less than or equal to {}",
                range.end()
            );
            self.constraint(Some(value), place, most);
        }
        number
    }

    fn constraint(&mut self, value: Option<&str>, place: &str, text: impl Display) {
        if self.constraints.len() < TOLD_MAX {
            let value = match value {
                None => "null ".to_owned(),
                Some(_) if self.omits_values => String::new(),
                Some(value) => format!("'{}' ", echo(value)),
            };
            let place = echo(place);
            self.constraints.push(format!(
                "Value {value}at '{place}' failed to satisfy constraint: {text}"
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
