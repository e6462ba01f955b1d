//! Lookup tables that find all of the matchers that accept a value, without having to try each
//! matcher in turn.
//!
//! Almost every matcher can be expressed as a range. For example, the strings with the prefix `ab`
//! form the range from `ab` to `ac`, and a suffix is a prefix of the reversed string. Each range
//! belongs to a group. Group `n` contains the matchers of condition `n`, and each `anything-but`
//! list has its own group.

use std::net::IpAddr;
use std::ops::Range;

use serde_json::Value;

use super::matcher::Matcher;
use super::numeric::NumberKey;
use super::ranges::{Groups, Ranges, TextKey};
use super::text::{TextPattern, push_lower_case};
use super::{CONDITIONS_MAX, Conditions};

/// Maximum length of an IP address in text form.
const ADDRESS_BYTES_MAX: usize = 45;

/// A scalar JSON value in a message.
#[derive(Clone, Copy, Debug)]
pub(super) enum Leaf<'a> {
    Null,
    Boolean(bool),
    Number(NumberKey),
    String(&'a str),
}

#[derive(Clone, Debug)]
pub(super) struct Tables {
    /// The conditions that are satisfied when the message has no value at their path.
    pub(super) when_absent: Conditions,
    rest: Unindexed,
    numbers: Ranges<NumberKey>,
    /// IP address ranges, keyed by IP version and address.
    addresses: Ranges<(u8, u128)>,
    /// String ranges for case-sensitive matching (index 0) and case-insensitive matching (index 1).
    texts: [Texts<Ranges<TextKey>>; 2],
}

#[derive(Clone, Debug, Default)]
struct Texts<T> {
    forward: T,
    reversed: T,
}

#[derive(Clone, Debug, Default)]
struct Unindexed {
    null: Groups,
    /// The groups that match `false` (index 0) and `true` (index 1).
    booleans: [Groups; 2],
    not_null: Groups,
    /// Wildcard patterns that cannot be expressed as ranges, so they must be tested one by one.
    /// Because of the limit on wildcard complexity, a policy can only have about 20 of them.
    wildcards: Vec<(TextPattern, Groups)>,
    /// For each condition, the groups that represent its `anything-but` lists.
    excluded: Vec<Groups>,
}

/// Scratch buffers that are reused across the values of a message.
#[derive(Debug, Default)]
pub(super) struct Scratch {
    lowered: String,
    reversed: Vec<u8>,
}

type Entries<K> = Vec<(Range<K>, Groups)>;

#[derive(Default)]
struct Builder {
    rest: Unindexed,
    numbers: Entries<NumberKey>,
    addresses: Entries<(u8, u128)>,
    texts: [Texts<Entries<TextKey>>; 2],
}

impl Tables {
    /// Builds the tables from the matchers of each condition. The policy must already have passed
    /// the limit checks.
    pub(super) fn new(conditions: Vec<Vec<Matcher>>) -> Tables {
        let (mut builder, mut when_absent) = (Builder::default(), 0);
        let mut next_group = CONDITIONS_MAX;
        for (condition, matchers) in conditions.into_iter().enumerate() {
            builder.rest.excluded.push(Groups::default());
            for matcher in matchers {
                let mut group = Groups::only(condition);
                match matcher {
                    Matcher::Absent => when_absent |= 1 << condition,
                    Matcher::NoneOf(_) => {
                        group = Groups::only(next_group);
                        next_group += 1;
                        builder.rest.excluded[condition] |= group;
                    }
                    _ => {}
                }
                builder.add(matcher, group);
            }
        }
        Tables {
            when_absent,
            rest: builder.rest,
            numbers: Ranges::new(&builder.numbers),
            addresses: Ranges::new(&builder.addresses),
            texts: builder.texts.map(|texts| Texts {
                forward: Ranges::new(&texts.forward),
                reversed: Ranges::new(&texts.reversed),
            }),
        }
    }

    /// Returns the set of conditions that accept the value `leaf`, without checking whether the
    /// value is at the right path. The result is a bit set, and the caller must ignore any bits
    /// that do not correspond to a condition.
    pub(super) fn matching(&self, leaf: Leaf<'_>, scratch: &mut Scratch) -> Conditions {
        let mut groups = match leaf {
            Leaf::Null => self.rest.null,
            Leaf::Boolean(value) => self.rest.booleans[usize::from(value)],
            Leaf::Number(key) => self.numbers.find(|bound| *bound <= key),
            Leaf::String(text) => self.find_string(text, scratch),
        };
        if !matches!(leaf, Leaf::Null) {
            groups |= self.rest.not_null;
        }
        let lists = self.rest.excluded.iter().enumerate();
        lists.fold(groups.lowest(), |held, (condition, lists)| {
            held | Conditions::from(!groups.contains_all(*lists)) << condition
        })
    }

    fn find_string(&self, text: &str, scratch: &mut Scratch) -> Groups {
        let [exact, lowered] = &self.texts;
        let mut groups = exact.find(text, &mut scratch.reversed);
        if !lowered.forward.is_empty() || !lowered.reversed.is_empty() {
            scratch.lowered.clear();
            push_lower_case(&mut scratch.lowered, text);
            groups |= lowered.find(&scratch.lowered, &mut scratch.reversed);
        }
        if !self.addresses.is_empty()
            && text.len() <= ADDRESS_BYTES_MAX
            && let Ok(address) = text.parse()
        {
            let key = address_key(address);
            groups |= self.addresses.find(|bound| *bound <= key);
        }
        for (pattern, group) in &self.rest.wildcards {
            if !groups.contains_all(*group) && pattern.matches(text) {
                groups |= *group;
            }
        }
        groups
    }
}

impl Texts<Ranges<TextKey>> {
    fn find(&self, text: &str, buffer: &mut Vec<u8>) -> Groups {
        let mut groups = self.forward.find_text(text.as_bytes());
        if !self.reversed.is_empty() {
            buffer.clear();
            buffer.extend(text.bytes().rev());
            groups |= self.reversed.find_text(buffer);
        }
        groups
    }
}

impl Builder {
    fn add(&mut self, matcher: Matcher, group: Groups) {
        match matcher {
            Matcher::Equal(Value::String(text)) => {
                self.texts[0].forward.push((exactly(&text), group));
            }
            Matcher::Equal(Value::Bool(value)) => self.rest.booleans[usize::from(value)] |= group,
            Matcher::Equal(_) => self.rest.null |= group,
            Matcher::Present => self.rest.not_null |= group,
            Matcher::Absent => {}
            Matcher::NoneOf(all) => all.into_iter().for_each(|it| self.add(it, group)),
            Matcher::Number(interval) => self.numbers.push((interval, group)),
            Matcher::Network(network) => {
                let (version, last) = address_key(network.broadcast());
                let start = address_key(network.network());
                let end = (version + u8::from(last == u128::MAX), last.wrapping_add(1));
                self.addresses.push((start..end, group));
            }
            Matcher::Text(pattern) => {
                let texts = &mut self.texts[usize::from(pattern.ignores_case)];
                match &pattern.pieces[..] {
                    [text] => texts.forward.push((exactly(text), group)),
                    [start, end] if end.is_empty() => {
                        texts.forward.push((starting_with(start.as_bytes()), group));
                    }
                    [start, end] if start.is_empty() => {
                        texts.reversed.push((starting_with(&reversed(end)), group));
                    }
                    _ => self.rest.wildcards.push((pattern, group)),
                }
            }
        }
    }
}

fn exactly(text: &str) -> Range<TextKey> {
    TextKey::new(&[text.as_bytes()])..TextKey::new(&[text.as_bytes(), &[0]])
}

/// Returns the range of strings that start with `prefix`. The byte 0xFF works as the upper bound
/// because it is greater than any byte in valid UTF-8.
fn starting_with(prefix: &[u8]) -> Range<TextKey> {
    TextKey::new(&[prefix])..TextKey::new(&[prefix, &[0xff]])
}

fn reversed(text: &str) -> Vec<u8> {
    text.bytes().rev().collect()
}

fn address_key(address: IpAddr) -> (u8, u128) {
    match address {
        IpAddr::V4(address) => (4, address.to_bits().into()),
        IpAddr::V6(address) => (6, address.to_bits()),
    }
}
