//! The parameters of a request, in one buffer, and a view of them as a tree.

use std::ops::Range;

use memchr::{memchr, memchr2};

use crate::protocol::{Unreadable, echo};

/// Parameters of one request; the longest that the protocol allows has some 500.
const PARAMETERS_MAX: usize = 4_096;
/// Parts of one name; the longest that the protocol knows has seven.
const NAME_PARTS_MAX: usize = 8;

/// All parameters of a request.
#[derive(Debug, Default)]
pub(crate) struct Parameter {
    /// The decoded names and values.
    text: String,
    /// Sorted by name, without duplicates.
    entries: Vec<Entry>,
}

#[derive(Debug)]
struct Entry {
    name: Range<usize>,
    value: Range<usize>,
}

/// A parameter, and the parameters whose names continue its name after a dot.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Node<'a> {
    pub(super) value: Option<&'a str>,
    text: &'a str,
    below: &'a [Entry],
    /// The length of the start that the names of `below` have in common, including the dot.
    offset: usize,
}

/// Whether an encoded text of parameters names an action.
pub(crate) fn names_action(encoded: &str) -> bool {
    encoded.split('&').any(|pair| pair.starts_with("Action="))
}

impl Parameter {
    /// Reads encoded parameters. Of several with the same name the last one counts; later `sources`
    /// come after earlier ones.
    pub(crate) fn read(sources: &[&[u8]]) -> Result<Parameter, Unreadable> {
        let mut text = String::with_capacity(sources.iter().map(|source| source.len()).sum());
        let (mut entries, mut scratch) = (Vec::new(), Vec::new());
        for pair in sources.iter().flat_map(|source| pairs(source)) {
            if entries.len() == PARAMETERS_MAX {
                return Err(Unreadable::Malformed(format!(
                    "The request has more than {PARAMETERS_MAX} parameters"
                )));
            }
            let (name, value) = pair.split_at(memchr(b'=', pair).unwrap_or(pair.len()));
            let name = decode(name, &mut scratch, &mut text)?;
            let value = decode(value.get(1..).unwrap_or_default(), &mut scratch, &mut text)?;
            if text[name.clone()].split('.').nth(NAME_PARTS_MAX).is_some() {
                let name = echo(&text[name]);
                return Err(Unreadable::Malformed(format!(
                    "The parameter name {name} has too many parts"
                )));
            }
            entries.push(Entry { name, value });
        }
        // The sort is stable, so this keeps the last parameter of each name.
        entries.reverse();
        entries.sort_by_key(|entry| &text[entry.name.clone()]);
        entries.dedup_by_key(|entry| &text[entry.name.clone()]);
        Ok(Parameter { text, entries })
    }

    pub(crate) fn text(&self, name: &str) -> Option<&str> {
        self.root().text(name)
    }

    pub(super) fn root(&self) -> Node<'_> {
        Node {
            value: None,
            text: &self.text,
            below: &self.entries,
            offset: 0,
        }
    }
}

impl<'a> Node<'a> {
    /// A parameter with an empty value.
    pub(super) fn empty() -> Node<'a> {
        Node {
            value: Some(""),
            ..Node::default()
        }
    }

    pub(super) fn has_parts(self) -> bool {
        !self.below.is_empty()
    }

    pub(super) fn text(self, name: &str) -> Option<&'a str> {
        let found = self
            .below
            .binary_search_by_key(&name, |entry| self.rest(entry));
        Some(&self.text[self.below[found.ok()?].value.clone()])
    }

    /// Returns the parameter whose name continues with this part.
    pub(super) fn part(self, name: &str) -> Option<Node<'a>> {
        // The names that continue with a dot are those from `name.` up to `name/`.
        let position = |separator: u8| {
            self.below.partition_point(|entry| {
                let rest = self.rest(entry);
                match rest.strip_prefix(name) {
                    Some(more) => more.bytes().next() < Some(separator),
                    None => rest < name,
                }
            })
        };
        let node = Node {
            value: self.text(name),
            below: &self.below[position(b'.')..position(b'/')],
            offset: self.offset + name.len() + 1,
            ..self
        };
        (node.value.is_some() || node.has_parts()).then_some(node)
    }

    /// The elements of a collection in the order of their numbers. A value without a number is the only
    /// element, as older clients write it; an empty value is no element, as boto3 writes an empty list.
    pub(super) fn elements(self) -> Vec<Node<'a>> {
        let numbered = self.below.iter().filter_map(|entry| {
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

    /// Returns the rest of an entry's name, after the name of this parameter.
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

/// Appends a decoded name or value to `text`, and returns its place there. A `%` that does not start an
/// escape stays as it is.
fn decode(
    encoded: &[u8],
    scratch: &mut Vec<u8>,
    text: &mut String,
) -> Result<Range<usize>, Unreadable> {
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
        Unreadable::Malformed("The request has a parameter that is not valid UTF-8".to_owned())
    })?);
    Ok(start..text.len())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn names_and_values_are_decoded() {
        let read = Parameter::read(&[b"a=x%26y+z&b%2E1=%C3%A4&c", b"a=later"]).unwrap();
        assert_eq!(read.text("a"), Some("later"));
        assert_eq!(read.root().part("b").unwrap().text("1"), Some("ä"));
        assert_eq!(read.text("c"), Some(""));
    }

    #[test]
    fn names_with_the_same_start_are_distinct() {
        let read = Parameter::read(&[b"a-.x=1&a.x=%zz%4&a/.x=3&ab.x=4&a.x.y=5&&"]).unwrap();
        let a = read.root().part("a").unwrap();
        assert_eq!(
            (a.value, a.below.len(), a.text("x")),
            (None, 2, Some("%zz%4"))
        );
        assert!(read.root().part("b").is_none() && a.part("y").is_none());
    }

    #[test]
    fn elements_are_in_order() {
        let read = Parameter::read(&[b"N.10=c&N.2=b&N.1=a&N.x=d&M=only&E="]).unwrap();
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
    fn bad_and_endless_parameters_are_refused() {
        let many = "a=1&".repeat(PARAMETERS_MAX + 1);
        let deep = "a.".repeat(NAME_PARTS_MAX);
        for bad in [&b"a=%ff"[..], b"%ff=a", many.as_bytes(), deep.as_bytes()] {
            let rejected = Parameter::read(&[bad]);
            assert!(
                matches!(rejected, Err(Unreadable::Malformed(_))),
                "{rejected:?}"
            );
        }
    }
}
