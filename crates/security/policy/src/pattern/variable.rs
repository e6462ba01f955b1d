use std::borrow::Cow;

use crate::KeyValue;
use crate::context::Context;
use crate::key::Key;

/// Maximum length of a policy variable, in bytes. This is enough for any tag key together with a
/// default value.
const VARIABLE_BYTES_MAX: usize = 1024;

/// A policy variable, such as `${aws:username}` or `${aws:PrincipalTag/team, 'default'}`.
#[derive(Clone, Debug)]
pub(super) struct Variable {
    key: Key,
    default: Option<String>,
}

impl Variable {
    /// Parses the text between the braces of a variable.
    pub(super) fn parse(inside: &str) -> Variable {
        let (name, default) = match inside.split_once(',') {
            Some((name, default)) => (name, Some(default.trim())),
            None => (inside, None),
        };
        let default = default.and_then(|quoted| quoted.strip_prefix('\'')?.strip_suffix('\''));
        Variable {
            key: Key::parse(name.trim()),
            default: default.map(str::to_owned),
        }
    }

    /// Returns the value of the variable, or its default if the key is absent. Returns `None` for a
    /// multivalued key, which cannot be substituted into a string.
    pub(super) fn value<'a>(&'a self, context: &'a Context<'_>) -> Option<Cow<'a, str>> {
        match context.value(&self.key) {
            Some(KeyValue::One(value)) => Some(value),
            Some(KeyValue::Set(_)) => None,
            None => self.default.as_deref().map(Cow::Borrowed),
        }
    }
}

/// Finds the closing brace of each policy variable in a string, ignoring braces inside quotes.
/// Scanning the whole string takes linear time.
pub(super) struct VariableScanner<'a> {
    text: &'a [u8],
    /// The position in the text up to which we have counted quotes.
    counted: usize,
    quotes: usize,
    /// The cached position of the last closing brace that we found. Whether a brace counts as
    /// quoted depends on whether an even or odd number of quotes precede the start of the search.
    /// We therefore cache two positions, one for each case.
    ends: [usize; 2],
}

impl<'a> VariableScanner<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        VariableScanner {
            text: text.as_bytes(),
            counted: 0,
            quotes: 0,
            ends: [0; 2],
        }
    }

    /// Returns the length of the variable that starts at offset `at`, including its braces.
    /// Successive calls must use non-decreasing offsets.
    pub(super) fn length_at(&mut self, at: usize) -> Option<usize> {
        let inside = self.text[at..].strip_prefix(b"${")?;
        let skipped = self.text[self.counted..at].iter();
        self.quotes += skipped.filter(|byte| **byte == b'\'').count();
        self.counted = at;
        let end = &mut self.ends[self.quotes % 2];
        if *end <= at {
            let mut is_quoted = false;
            let found = inside.iter().position(|&byte| {
                is_quoted ^= byte == b'\'';
                byte == b'}' && !is_quoted
            });
            *end = found.map_or(usize::MAX, |found| at + "${".len() + found);
        }
        (*end - at - "${".len() < VARIABLE_BYTES_MAX).then(|| *end + 1 - at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn earlier_searches_do_not_change_a_result() {
        let parts = ["${", "'", "}", "a"];
        for number in 0..4_usize.pow(7) {
            let text: String = (0..7)
                .map(|place| parts[number >> (2 * place) & 3])
                .collect();
            let mut scanner = VariableScanner::new(&text);
            for at in 0..text.len() {
                let alone = VariableScanner::new(&text[at..]).length_at(0);
                assert_eq!(scanner.length_at(at), alone, "{text} at {at}");
            }
        }
        assert_eq!(VariableScanner::new("${a, '}'}b").length_at(0), Some(9));
    }
}
