//! Decodes request parameters into a single buffer and exposes them as a tree.

use std::ops::Range;

use memchr::{memchr, memchr2};

use crate::{DecodeError, echo};

/// Maximum number of parameters in a request. The largest valid request has about 500.
const PARAMETERS_MAX: usize = 4_096;
/// Maximum number of dot-separated parts in a parameter name. The longest valid name has seven.
const NAME_PARTS_MAX: usize = 8;

/// The decoded parameters of a request.
#[derive(Debug, Default)]
pub struct Parameters {
    /// The buffer that holds all decoded names and values.
    text: String,
    /// The position of each parameter in `text`, sorted by name and without duplicates.
    entries: Vec<Entry>,
}

#[derive(Debug)]
struct Entry {
    name: Range<usize>,
    value: Range<usize>,
}

/// A node in the parameter tree. The node for `a` holds the value of `a` and all parameters whose
/// names start with `a.`.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Node<'a> {
    pub(super) value: Option<&'a str>,
    text: &'a str,
    descendants: &'a [Entry],
    /// The length of the name prefix shared by all entries in `descendants`, including the trailing
    /// dot.
    offset: usize,
}

/// Returns `true` if a query string contains an `Action` parameter.
pub fn has_action_parameter(encoded: &str) -> bool {
    encoded.split('&').any(|pair| pair.starts_with("Action="))
}

impl Parameters {
    /// Decodes form-encoded parameters from each of `sources` in order. If a name occurs more than
    /// once, the last value wins.
    pub fn read(sources: &[&[u8]]) -> Result<Parameters, DecodeError> {
        let mut text = String::with_capacity(sources.iter().map(|source| source.len()).sum());
        let (mut entries, mut scratch) = (Vec::new(), Vec::new());
        for pair in sources.iter().flat_map(|source| pairs(source)) {
            if entries.len() == PARAMETERS_MAX {
                return Err(DecodeError::Malformed(format!(
                    "The request has more than {PARAMETERS_MAX} parameters"
                )));
            }
            let (name, value) = pair.split_at(memchr(b'=', pair).unwrap_or(pair.len()));
            let name = decode(name, &mut scratch, &mut text)?;
            let value = decode(value.get(1..).unwrap_or_default(), &mut scratch, &mut text)?;
            if text[name.clone()].split('.').nth(NAME_PARTS_MAX).is_some() {
                let name = echo(&text[name]);
                return Err(DecodeError::Malformed(format!(
                    "The parameter name {name} has too many parts"
                )));
            }
            entries.push(Entry { name, value });
        }
        // If a name is repeated, we want to keep its last value, but `dedup_by_key` keeps the
        // first. To get the right one, reverse the entries before sorting them. The sort is stable,
        // so duplicates stay in reverse order.
        entries.reverse();
        entries.sort_by_key(|entry| &text[entry.name.clone()]);
        entries.dedup_by_key(|entry| &text[entry.name.clone()]);
        Ok(Parameters { text, entries })
    }

    pub fn text(&self, name: &str) -> Option<&str> {
        self.root().text(name)
    }

    pub(super) fn root(&self) -> Node<'_> {
        Node {
            value: None,
            text: &self.text,
            descendants: &self.entries,
            offset: 0,
        }
    }
}

impl<'a> Node<'a> {
    /// Returns a node with a value and no children.
    pub(super) fn leaf(value: &'a str) -> Node<'a> {
        Node {
            value: Some(value),
            ..Node::default()
        }
    }

    pub(super) fn has_parts(self) -> bool {
        !self.descendants.is_empty()
    }

    pub(super) fn text(self, name: &str) -> Option<&'a str> {
        let found = self
            .descendants
            .binary_search_by_key(&name, |entry| self.rest(entry));
        Some(&self.text[self.descendants[found.ok()?].value.clone()])
    }

    /// Returns the child node called `name`, if there is one.
    pub(super) fn part(self, name: &str) -> Option<Node<'a>> {
        // The child's entries are those that start with `name.`. The entries are sorted, and `/` is
        // the next ASCII character after `.`, so we can find the range by searching for `name.` and
        // `name/`.
        let position = |separator: u8| {
            self.descendants.partition_point(|entry| {
                let rest = self.rest(entry);
                match rest.strip_prefix(name) {
                    Some(more) => more.bytes().next() < Some(separator),
                    None => rest < name,
                }
            })
        };
        let node = Node {
            value: self.text(name),
            descendants: &self.descendants[position(b'.')..position(b'/')],
            offset: self.offset + name.len() + 1,
            ..self
        };
        (node.value.is_some() || node.has_parts()).then_some(node)
    }

    /// Returns the elements of a collection, ordered by their indexes.
    ///
    /// Two special cases are supported. Older clients send a single element without an index, which
    /// we treat as a list of one element. boto3 sends an empty list as a parameter with an empty
    /// value, which we treat as an empty list.
    pub(super) fn elements(self) -> Vec<Node<'a>> {
        let numbered = self.descendants.iter().filter_map(|entry| {
            let part = self.rest(entry).split('.').next()?;
            Some((part.parse::<u32>().ok()?, part))
        });
        let mut numbered: Vec<_> = numbered.collect();
        if numbered.is_empty() {
            let is_empty = !self.has_parts() && self.value.unwrap_or("").is_empty();
            return if is_empty { Vec::new() } else { vec![self] };
        }
        numbered.sort_unstable();
        numbered.dedup();
        numbered
            .iter()
            .filter_map(|(_, part)| self.part(part))
            .collect()
    }

    /// Returns the part of an entry's name that follows this node's prefix.
    fn rest(self, entry: &Entry) -> &'a str {
        &self.text[entry.name.start + self.offset..entry.name.end]
    }
}

fn pairs(mut encoded: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let rest = &encoded[encoded.iter().position(|byte| *byte != b'&')?..];
        let pair;
        (pair, encoded) = rest.split_at(memchr(b'&', rest).unwrap_or(rest.len()));
        Some(pair)
    })
}

/// Decodes a name or value, appends it to `text` and returns its range in `text`. A `%` that does
/// not start a valid escape is left unchanged.
fn decode(
    encoded: &[u8],
    scratch: &mut Vec<u8>,
    text: &mut String,
) -> Result<Range<usize>, DecodeError> {
    let digit = |byte: &u8| char::from(*byte).to_digit(16);
    let mut decoded = encoded;
    if memchr2(b'%', b'+', encoded).is_some() {
        scratch.clear();
        scratch.reserve(encoded.len());
        let mut rest = encoded;
        while let [first, more @ ..] = rest {
            let byte;
            (byte, rest) = match (first, more) {
                (b'+', _) => (b' ', more),
                (b'%', [high, low, after @ ..]) => match digit(high).zip(digit(low)) {
                    Some((high, low)) => ((high << 4 | low) as u8, after),
                    None => (b'%', more),
                },
                _ => (*first, more),
            };
            scratch.push(byte);
        }
        decoded = scratch;
    }
    let start = text.len();
    text.push_str(str::from_utf8(decoded).map_err(|_| {
        DecodeError::Malformed("The request has a parameter that is not valid UTF-8".to_owned())
    })?);
    Ok(start..text.len())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn names_and_values_are_decoded() {
        let read = Parameters::read(&[b"a=x%26y+z&b%2E1=%C3%A4&c", b"a=later"]).unwrap();
        assert_eq!(read.text("a"), Some("later"));
        assert_eq!(read.root().part("b").unwrap().text("1"), Some("ä"));
        assert_eq!(read.text("c"), Some(""));
    }

    #[test]
    fn names_with_a_common_prefix_are_distinct() {
        let read = Parameters::read(&[b"a-.x=1&a.x=%zz%4&a/.x=3&ab.x=4&a.x.y=5&&"]).unwrap();
        let a = read.root().part("a").unwrap();
        assert_eq!(
            (a.value, a.descendants.len(), a.text("x")),
            (None, 2, Some("%zz%4"))
        );
        assert!(read.root().part("b").is_none() && a.part("y").is_none());
    }

    #[test]
    fn elements_are_in_order() {
        let read = Parameters::read(&[b"N.10=c&N.2=b&N.1=a&N.x=d&M=only&E="]).unwrap();
        let texts = |name: &str| {
            let elements = read.root().part(name).unwrap().elements().into_iter();
            elements
                .filter_map(|element| element.value)
                .collect::<Vec<_>>()
        };
        assert_eq!(texts("N"), ["a", "b", "c"]);
        assert_eq!(texts("M"), ["only"]);
        assert!(texts("E").is_empty());
    }

    #[test]
    fn invalid_and_excessive_parameters_are_rejected() {
        let many = "a=1&".repeat(PARAMETERS_MAX + 1);
        let deep = "a.".repeat(NAME_PARTS_MAX);
        for bad in [&b"a=%ff"[..], b"%ff=a", many.as_bytes(), deep.as_bytes()] {
            let rejected = Parameters::read(&[bad]);
            assert!(
                matches!(rejected, Err(DecodeError::Malformed(_))),
                "{rejected:?}"
            );
        }
    }
}
