//! A JSON reader for published messages that does not build a tree of values.
//!
//! A `serde_json::Value` can use 100 times as much memory as its source text. A [`Document`] only
//! indexes the text, and decodes each value on demand.
//!
//! `serde_json` also rejects valid documents that contain an unpaired surrogate escape, a number
//! outside the range of `f64`, or more than 127 levels of nesting. SNS accepts such documents, and
//! treating them as invalid would cause filters to drop the message. This reader replaces unpaired
//! surrogates with U+FFFD and clamps out-of-range numbers.

use std::borrow::Cow;

use memchr::{memchr, memchr2};
use serde::de::IgnoredAny;

/// Maximum nesting depth. Arrays and objects that are nested more deeply are treated as `null`.
///
/// This is deep enough for any filter policy. A policy has at most 127 levels, and the message may
/// have an extra array at each level.
const DEPTH_MAX: usize = 256;

/// A validated JSON document with an index. The index uses at most three times as much memory as
/// the text.
///
/// Directly nested arrays are flattened, because filters treat them as a single array.
#[derive(Clone, Debug)]
pub struct Document<'a> {
    text: Cow<'a, str>,
    /// The byte offset of each key and value in the text. For an array or object, the offset is
    /// followed by a second element, which holds the position in `index` just past the container's
    /// contents.
    index: Vec<u32>,
}

/// A reference to a value in a [`Document`].
#[derive(Clone, Copy, Debug)]
pub struct Node<'a> {
    text: &'a str,
    index: &'a [u32],
    position: usize,
}

#[derive(Clone, Debug)]
pub enum Value<'a> {
    Null,
    Boolean(bool),
    /// A number in its original text form.
    Number(&'a str),
    String(Cow<'a, str>),
    Array(Children<'a>),
    /// An object, represented as alternating keys and values. Duplicate keys are preserved.
    Object(Children<'a>),
}

#[derive(Clone, Debug)]
pub struct Children<'a> {
    next: Node<'a>,
    end: usize,
}

/// A container whose closing bracket has not been read yet.
struct Open {
    position: usize,
    is_array: bool,
    /// Number of directly nested arrays that are currently open inside this array. Their elements
    /// are flattened into this array.
    merged: usize,
}

pub fn is_valid(text: &str) -> bool {
    // `IgnoredAny` only checks the syntax and does not recurse.
    serde_json::from_str::<IgnoredAny>(text).is_ok()
}

impl<'a> Document<'a> {
    /// Parses and indexes `text`. Returns `None` if it is not valid JSON.
    pub fn parse(text: impl Into<Cow<'a, str>>) -> Option<Document<'a>> {
        let text = text.into();
        u32::try_from(text.len()).ok()?;
        let index = is_valid(&text).then(|| index(text.as_bytes()))?;
        Some(Document { text, index })
    }

    /// Removes from the index every object member whose key `is_kept` rejects. Returns the
    /// approximate length of the text that remains reachable.
    pub(crate) fn retain(&mut self, is_kept: &impl Fn(&str) -> bool) -> usize {
        let mut index = Vec::with_capacity(self.index.len());
        let bytes = self.root().copy_index(&mut index, is_kept);
        self.index = index;
        bytes
    }

    pub fn root(&self) -> Node<'_> {
        Node {
            text: &self.text,
            index: &self.index,
            position: 0,
        }
    }
}

/// Counts the keys and values in `text` without validating it.
pub fn count_tokens(text: &str) -> usize {
    let is_value = |offset: &usize| !matches!(text.as_bytes()[*offset], b']' | b'}');
    tokens(text.as_bytes()).filter(is_value).count()
}

/// Returns an iterator over the byte offsets of the tokens in `text`. A token is a bracket, a brace
/// or a scalar value.
fn tokens(text: &[u8]) -> impl Iterator<Item = usize> {
    let mut at = 0;
    std::iter::from_fn(move || {
        let is_separator = |byte: &u8| matches!(byte, b' ' | b'\t' | b'\n' | b'\r' | b',' | b':');
        let start = at
            + text
                .get(at..)?
                .iter()
                .position(|byte| !is_separator(byte))?;
        at = start + token_length(&text[start..]);
        Some(start)
    })
}

/// Returns the length of the token at the start of `text`, which is at least one byte.
fn token_length(text: &[u8]) -> usize {
    match text.first() {
        None | Some(b'[' | b']' | b'{' | b'}') => 1,
        Some(b'"') => {
            let mut at = 1;
            loop {
                at += match text.get(at) {
                    None => return text.len(),
                    Some(b'"') => return at + 1,
                    Some(b'\\') => 2,
                    Some(_) => memchr2(b'"', b'\\', &text[at..]).unwrap_or(text.len()),
                };
            }
        }
        _ => {
            let is_inside =
                |byte: &&u8| matches!(byte, b'0'..=b'9' | b'a'..=b'z' | b'E' | b'+' | b'-' | b'.');
            1 + text[1..].iter().take_while(is_inside).count()
        }
    }
}

/// Builds the index for `text`, which must be valid JSON and shorter than 4 GiB.
fn index(text: &[u8]) -> Vec<u32> {
    // Reserve the worst-case capacity so that the index is never reallocated. Untouched pages do
    // not use physical memory.
    let mut index = Vec::with_capacity(text.len() * 3 / 4 + 2);
    let mut stack = Vec::<Open>::new();
    // Counts how many levels past the maximum depth we currently are. Nothing at those levels is
    // indexed.
    let mut skipped = 0_usize;
    for offset in tokens(text) {
        let is_full = stack.len() == DEPTH_MAX;
        match (text[offset], stack.last_mut()) {
            (b'[' | b'{', _) if skipped > 0 => skipped += 1,
            (b']' | b'}', _) if skipped > 0 => skipped -= 1,
            _ if skipped > 0 => {}
            (b'[', Some(open)) if open.is_array => open.merged += 1,
            (b']', Some(open)) if open.merged > 0 => open.merged -= 1,
            (b'[' | b'{', _) if is_full => {
                // This container is nested too deeply to be indexed. Store an offset past the end
                // of the text, so that the container is later read as `null`.
                index.push(u32::MAX);
                skipped = 1;
            }
            (bracket @ (b'[' | b'{'), _) => {
                stack.push(Open {
                    position: index.len(),
                    is_array: bracket == b'[',
                    merged: 0,
                });
                index.extend([offset as u32, 0]);
            }
            (b']' | b'}', Some(open)) => {
                index[open.position + 1] = index.len() as u32;
                stack.pop();
            }
            _ => index.push(offset as u32),
        }
    }
    index
}

impl<'a> Node<'a> {
    pub fn value(self) -> Value<'a> {
        let rest = self.rest();
        let token = || &rest[..token_length(rest.as_bytes())];
        let children = || Children {
            next: Node {
                position: self.position + 2,
                ..self
            },
            end: self.end(),
        };
        match rest.as_bytes().first() {
            None | Some(b'n') => Value::Null,
            Some(b't') => Value::Boolean(true),
            Some(b'f') => Value::Boolean(false),
            Some(b'[') => Value::Array(children()),
            Some(b'{') => Value::Object(children()),
            Some(b'"') => Value::String(decode_string(token())),
            Some(_) => Value::Number(token()),
        }
    }

    pub fn is_object(self) -> bool {
        self.rest().starts_with('{')
    }

    pub fn is_array(self) -> bool {
        self.rest().starts_with('[')
    }

    /// Looks up a key in this object. If the key occurs more than once, the last value is returned.
    /// Returns `None` if the key is missing or this is not an object.
    pub fn get(self, key: &str) -> Option<Node<'a>> {
        let Value::Object(children) = self.value() else {
            return None;
        };
        let named = children.members().filter(|(name, _)| name == key);
        named.last().map(|(_, member)| member)
    }

    /// Implements [`Document::retain`]. The recursion is limited by [`DEPTH_MAX`].
    fn copy_index(self, index: &mut Vec<u32>, is_kept: &impl Fn(&str) -> bool) -> usize {
        let (start, mut bytes) = (index.len(), 2);
        index.extend(self.index[self.position..self.end()].iter().take(2));
        let (Value::Array(mut children) | Value::Object(mut children)) = self.value() else {
            return token_length(self.rest().as_bytes());
        };
        while let Some(child) = children.next() {
            let member = self.is_object().then(|| children.next()).flatten();
            if member.is_none() || matches!(child.value(), Value::String(key) if is_kept(&key)) {
                bytes += child.copy_index(index, is_kept) + 1;
                bytes += member.map_or(0, |it| it.copy_index(index, is_kept));
            }
        }
        index[start + 1] = index.len() as u32;
        bytes
    }

    /// Returns the remainder of the text, starting at this value.
    fn rest(self) -> &'a str {
        let offset = self.index[self.position] as usize;
        self.text.get(offset..).unwrap_or_default()
    }

    /// Returns the position in the index that comes after this value and all of its children.
    fn end(self) -> usize {
        match self.text.as_bytes().get(self.index[self.position] as usize) {
            Some(b'[' | b'{') => self.index[self.position + 1] as usize,
            _ => self.position + 1,
        }
    }
}

impl<'a> Children<'a> {
    /// Returns the keys and values of an object.
    pub fn members(mut self) -> impl Iterator<Item = (Cow<'a, str>, Node<'a>)> {
        std::iter::from_fn(move || match self.next()?.value() {
            Value::String(key) => Some((key, self.next()?)),
            _ => None,
        })
    }
}

impl<'a> Iterator for Children<'a> {
    type Item = Node<'a>;

    fn next(&mut self) -> Option<Node<'a>> {
        let node = Some(self.next).filter(|node| node.position < self.end)?;
        self.next.position = node.end();
        Some(node)
    }
}

/// Converts the text of a [`Value::Number`] to `f64`. The conversion uses `serde_json` so that it
/// rounds the same way as the numbers in a filter policy.
pub fn number(text: &str) -> f64 {
    let saturated = |_| text.parse().unwrap_or(0.0_f64).clamp(f64::MIN, f64::MAX);
    // Fast path for small integers, which are the most common numbers and need no rounding.
    match text.parse::<i32>() {
        Ok(integer) => integer.into(),
        Err(_) => serde_json::from_str(text).unwrap_or_else(saturated),
    }
}

/// Decodes a valid string literal, replacing unpaired surrogates.
fn decode_string(literal: &str) -> Cow<'_, str> {
    let mut rest = &literal[1..literal.len() - 1];
    if memchr(b'\\', rest.as_bytes()).is_none() {
        return Cow::Borrowed(rest);
    }
    let mut decoded = String::with_capacity(rest.len());
    while let Some(start) = memchr(b'\\', rest.as_bytes()) {
        decoded.push_str(&rest[..start]);
        rest = &rest[start..];
        let units = std::iter::from_fn(|| {
            let (unit, length) = escaped_unit(rest)?;
            rest = &rest[length..];
            Some(unit)
        });
        decoded
            .extend(char::decode_utf16(units).map(|it| it.unwrap_or(char::REPLACEMENT_CHARACTER)));
    }
    Cow::Owned(decoded + rest)
}

/// Decodes the escape sequence at the start of `text`, if there is one, and returns its UTF-16 code
/// unit and its length. The escape sequence must be valid.
fn escaped_unit(text: &str) -> Option<(u16, usize)> {
    Some(match text.strip_prefix('\\')?.as_bytes()[0] {
        b'u' => (u16::from_str_radix(&text[2..6], 16).unwrap_or(0xfffd), 6),
        b'b' => (0x08, 2),
        b't' => (0x09, 2),
        b'n' => (0x0a, 2),
        b'f' => (0x0c, 2),
        b'r' => (0x0d, 2),
        other => (other.into(), 2),
    })
}

#[cfg(test)]
mod tests;
