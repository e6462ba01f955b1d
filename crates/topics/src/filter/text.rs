//! Operators on texts.

use serde_json::Value;

use super::error::{FilterError, invalid};

const IGNORE_CASE: &str = "equals-ignore-case";
const WILDCARDS_MAX: usize = 3;

/// Pieces that a text consists of, with anything between them.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct TextPattern {
    /// In lower case if case is ignored.
    pieces: Vec<String>,
    ignores_case: bool,
    /// What its wildcards count towards the policy's limit.
    pub(super) points: usize,
}

impl TextPattern {
    pub(super) const OPERATORS: [&str; 4] = [IGNORE_CASE, "prefix", "suffix", "wildcard"];

    pub(super) fn parse(operator: &str, operand: &Value) -> Result<TextPattern, FilterError> {
        let inner = match (operator, operand) {
            ("prefix" | "suffix", Value::Object(members)) if members.len() == 1 => {
                members.get(IGNORE_CASE)
            }
            _ => None,
        };
        let Some(text) = inner.unwrap_or(operand).as_str() else {
            return invalid(format_args!("{operator} match pattern must be a string"));
        };
        let ignores_case = inner.is_some() || operator == IGNORE_CASE;
        let text = if ignores_case {
            lower_case(text)
        } else {
            text.to_owned()
        };
        let pieces = match operator {
            "prefix" => vec![text, String::new()],
            "suffix" => vec![String::new(), text],
            "wildcard" => between_wildcards(&text)?,
            _ => vec![text],
        };
        let points = match pieces.len() - 1 {
            _ if operator != "wildcard" => 0,
            wildcards @ ..=1 => wildcards,
            wildcards @ 2..=WILDCARDS_MAX => 3 * wildcards,
            _ => return Err(FilterError::WildcardsInPattern),
        };
        Ok(TextPattern {
            pieces,
            ignores_case,
            points,
        })
    }

    pub(super) fn matches(&self, text: &str) -> bool {
        let lowered = self.ignores_case.then(|| lower_case(text));
        let text = lowered.as_deref().unwrap_or(text);
        let [first, middle @ .., last] = &self.pieces[..] else {
            return self.pieces == [text];
        };
        let mut rest = text
            .strip_prefix(first)
            .and_then(|rest| rest.strip_suffix(last));
        for piece in middle {
            rest = rest.and_then(|rest| Some(rest.split_once(piece)?.1));
        }
        rest.is_some()
    }
}

/// Letter by letter: `str::to_lowercase` writes a sigma by its place in the word.
fn lower_case(text: &str) -> String {
    text.chars().flat_map(char::to_lowercase).collect()
}

fn between_wildcards(pattern: &str) -> Result<Vec<String>, FilterError> {
    let (mut pieces, mut piece) = (Vec::new(), String::new());
    let mut characters = pattern.char_indices();
    while let Some((position, character)) = characters.next() {
        match character {
            '*' if pattern[position..].starts_with("**") => {
                return invalid(format_args!(
                    "Consecutive wildcard characters at pos {position}"
                ));
            }
            '*' => pieces.push(std::mem::take(&mut piece)),
            '\\' => match characters.next() {
                Some((_, escaped @ ('*' | '\\'))) => piece.push(escaped),
                _ => return invalid(format_args!("Invalid escape character at pos {position}")),
            },
            plain => piece.push(plain),
        }
    }
    pieces.push(piece);
    Ok(pieces)
}
