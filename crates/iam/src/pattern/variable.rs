use std::borrow::Cow;

use crate::KeyValue;
use crate::context::Context;
use crate::key::Key;

/// Longer than any name of a tag with any default.
const VARIABLE_BYTES_MAX: usize = 1024;

/// `${aws:username}` or `${aws:PrincipalTag/team, 'default'}`.
#[derive(Clone, Debug)]
pub(super) struct Variable {
    key: Key,
    default: Option<String>,
}

impl Variable {
    /// Takes what stands between the braces.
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

    /// Only a key with a single value can be put into a text.
    pub(super) fn value<'a>(&'a self, context: &'a Context<'_>) -> Option<Cow<'a, str>> {
        match context.value(&self.key) {
            Some(KeyValue::One(value)) => Some(value),
            Some(KeyValue::Set(_)) => None,
            None => self.default.as_deref().map(Cow::Borrowed),
        }
    }
}

/// How long the variable is that a text begins with, braces included. A brace in quotes does not end it.
pub(super) fn variable_length(text: &str) -> Option<usize> {
    let inside = text.strip_prefix("${")?;
    let inside = &inside.as_bytes()[..inside.len().min(VARIABLE_BYTES_MAX)];
    // A fast search first, because a text of unclosed variables is scanned once for each of them.
    inside.contains(&b'}').then_some(())?;
    let mut is_quoted = false;
    let end = inside.iter().position(|&byte| {
        is_quoted ^= byte == b'\'';
        byte == b'}' && !is_quoted
    });
    end.map(|end| "${}".len() + end)
}
