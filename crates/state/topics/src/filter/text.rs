//! String matching operators.

use memchr::memmem;
use serde_json::Value;

use super::error::{FilterError, invalid};

const IGNORE_CASE: &str = "equals-ignore-case";
const WILDCARDS_MAX: usize = 3;

/// A string pattern made of literal pieces separated by wildcards.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct TextPattern {
    /// The literal pieces. They are stored in lowercase if `ignores_case` is set.
    pub(super) pieces: Vec<String>,
    pub(super) ignores_case: bool,
    /// The pattern's contribution to the policy's wildcard complexity score.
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

    /// Returns `true` if `text` matches this `wildcard` pattern. Wildcard patterns are always
    /// case-sensitive.
    pub(super) fn matches(&self, text: &str) -> bool {
        let [first, middle @ .., last] = &self.pieces[..] else {
            return self.pieces == [text];
        };
        if self.pieces.iter().map(String::len).sum::<usize>() > text.len() {
            // The text is shorter than the pattern's literal pieces, so it cannot match. Returning
            // early also avoids building a substring searcher, which is expensive for a long
            // pattern.
            return false;
        }
        let rest = text.as_bytes().strip_prefix(first.as_bytes());
        let rest = rest.and_then(|rest| rest.strip_suffix(last.as_bytes()));
        let found = rest.and_then(|rest| middle.iter().try_fold(rest, after));
        found.is_some()
    }
}

/// Returns the part of `text` that follows the first occurrence of `piece`.
fn after<'a>(text: &'a [u8], piece: &String) -> Option<&'a [u8]> {
    let start = memmem::find(text, piece.as_bytes())?;
    Some(&text[start + piece.len()..])
}

fn lower_case(text: &str) -> String {
    let mut lowered = String::new();
    push_lower_case(&mut lowered, text);
    lowered
}

/// Appends the lowercase form of `text`. Characters are converted individually, because
/// `str::to_lowercase` converts a Greek sigma differently depending on its position in the word.
pub(super) fn push_lower_case(lowered: &mut String, text: &str) {
    if text.is_ascii() {
        let start = lowered.len();
        lowered.push_str(text);
        return lowered[start..].make_ascii_lowercase();
    }
    for character in text.chars() {
        lowered.extend(character.to_lowercase());
    }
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
            // Stop collecting pieces, because the caller will reject the pattern for having too
            // many wildcards.
            '*' if pieces.len() > WILDCARDS_MAX => {}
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
