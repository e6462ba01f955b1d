//! String patterns, which may contain wildcards and policy variables.

mod arn;
mod automaton;
mod syntax;
mod variable;
mod wildcards;

use std::borrow::Cow;

pub(crate) use self::arn::ArnPattern;
pub(crate) use self::syntax::Syntax;
use self::variable::Variable;
use crate::Budget;
use crate::context::Context;
use crate::values::{equal_ignoring_case, folding_steps};

// These marker bytes never occur in UTF-8, so they cannot be confused with literal text or with the
// value of a variable.
/// The marker for `*`, which matches any string, including the empty string.
const MANY: u8 = 0xff;
/// The marker for `?`, which matches exactly one character.
const ONE: u8 = 0xfe;
/// The placeholder for a policy variable.
const VARIABLE: u8 = 0xfd;

/// The fixed cost of matching a pattern, in budget steps. There is an additional cost that depends
/// on the pattern's length.
const PATTERN_STEPS: usize = 16;
/// Case folding changes the length of a string by at most this factor.
const FOLDING_FACTOR: usize = 12;

#[derive(Clone, Debug)]
pub(crate) struct Pattern {
    /// The UTF-8 text of the pattern, with wildcards and variables replaced by [`MANY`], [`ONE`]
    /// and [`VARIABLE`].
    bytes: Box<[u8]>,
    variables: Box<[Variable]>,
}

/// The case sensitivity of a comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Case {
    Sensitive,
    /// Ignores the case of ASCII letters only. This is sufficient for action names.
    Insensitive,
}

impl Pattern {
    pub(crate) fn parse(text: &str, syntax: Syntax) -> Pattern {
        syntax::parse(text, syntax)
    }

    /// Returns `true` if the pattern matches the entire text. A pattern never matches if one of its
    /// variables has no value.
    pub(crate) fn matches(&self, text: &str, case: Case, context: &Context<'_>) -> bool {
        Pattern::any_matches(std::slice::from_ref(self), text, case, context)
    }

    /// Returns `true` if any of the patterns matches the entire text. Patterns that cannot be
    /// decided from their prefix and suffix alone are matched in batches, so that the text is only
    /// scanned once per batch.
    pub(crate) fn any_matches(
        patterns: &[Pattern],
        text: &str,
        case: Case,
        context: &Context<'_>,
    ) -> bool {
        let (text, budget) = (text.as_bytes(), context.budget);
        let (mut batch, mut batch_bytes) = (Vec::new(), 0);
        for pattern in patterns {
            let Some(pattern) = pattern.expand(text.len(), context) else {
                match budget.check() {
                    Ok(()) => continue,
                    Err(_) => return false,
                }
            };
            if !budget.spend(PATTERN_STEPS + pattern.len().min(text.len())) {
                return false;
            }
            match wildcards::match_ends(&pattern, text, case) {
                Some(true) => return true,
                Some(false) => continue,
                None => batch_bytes += pattern.len(),
            }
            batch.push(pattern);
            if batch_bytes >= automaton::BATCH_BYTES {
                if automaton::any_matches(&batch, text, case, budget) {
                    return true;
                }
                batch.clear();
                batch_bytes = 0;
            }
        }
        !batch.is_empty() && automaton::any_matches(&batch, text, case, budget)
    }

    /// Compares the pattern with `text`, ignoring case. The pattern must not contain wildcards.
    pub(crate) fn equals_ignoring_case(&self, text: &str, context: &Context<'_>) -> bool {
        let Some(expanded) = self.expand(text.len() * FOLDING_FACTOR, context) else {
            return false;
        };
        context.budget.spend(PATTERN_STEPS + expanded.len())
            && text.len() <= expanded.len() * FOLDING_FACTOR
            && str::from_utf8(&expanded).is_ok_and(|expected| {
                context.budget.spend(folding_steps(expected, text))
                    && equal_ignoring_case(expected, text)
            })
    }

    /// Substitutes values for the variables in the pattern. Wildcard characters in a value are
    /// matched literally.
    ///
    /// Returns `None` if a variable has no value, or if the combined length of the values exceeds
    /// `bytes_max`.
    fn expand(&self, mut bytes_max: usize, context: &Context<'_>) -> Option<Cow<'_, [u8]>> {
        if self.variables.is_empty() {
            return Some(Cow::Borrowed(&self.bytes));
        }
        let steps = PATTERN_STEPS + self.bytes.len();
        context.budget.spend(steps).then_some(())?;
        let mut literals = self.bytes.split(|byte| *byte == VARIABLE);
        let mut expanded = literals.next()?.to_vec();
        for (variable, literal) in self.variables.iter().zip(literals) {
            let value = variable.value(context)?;
            bytes_max = bytes_max.checked_sub(value.len())?;
            expanded.extend_from_slice(value.as_bytes());
            expanded.extend_from_slice(literal);
        }
        Some(Cow::Owned(expanded))
    }

    /// Returns `true` if the pattern matches almost any string. This is the case if it contains
    /// only wildcards and at least one of them is `*`.
    pub(crate) fn matches_anything(&self) -> bool {
        self.bytes.contains(&MANY) && self.bytes.iter().all(|byte| matches!(*byte, MANY | ONE))
    }

    /// Like [`matches`](Self::matches), for a pattern without variables and outside of a request.
    pub(crate) fn matches_constant(&self, text: &str, case: Case) -> bool {
        let (pattern, text) = (&self.bytes, text.as_bytes());
        wildcards::match_ends(pattern, text, case)
            .unwrap_or_else(|| automaton::any_matches(&[pattern], text, case, &Budget::default()))
    }

    /// Returns the text before, between and after the wildcards and variables.
    pub(crate) fn literals(&self) -> Vec<&str> {
        let literals = self.bytes.split(|byte| *byte >= VARIABLE);
        Vec::from_iter(literals.map(|it| str::from_utf8(it).unwrap_or_default()))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }
}

fn is_continuation(byte: u8) -> bool {
    byte & 0xc0 == 0x80
}
