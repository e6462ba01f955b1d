//! Finds the conditions of a policy that hold together in a message.

use super::filterable::{Attribute, Content};
use super::tables::{Leaf, Scratch};
use super::{Conditions, FilterPolicy};
use crate::json::{self, Children, Node, Value};

/// A set of [`Conditions`], with a bit for each of the 32.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Choices(u32);

/// A place in a message, as the paths of the conditions see it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    /// The conditions whose paths lead here.
    open: Conditions,
    /// The number of bytes of these paths that have been followed.
    offset: usize,
    /// The open conditions whose paths end here.
    ended: Conditions,
}

struct Walk<'a> {
    policy: &'a FilterPolicy,
    /// The conditions whose paths lead to a value other than null.
    present: Conditions,
    /// A stack of the members that remain to be visited, sorted within each object.
    pending: Vec<(Place, Node<'a>)>,
    scratch: Scratch,
}

/// Also returns the conditions for which the message has a value. Returns `None` if nothing can match.
pub(super) fn walk(policy: &FilterPolicy, content: &Content) -> Option<(Choices, Conditions)> {
    let mut walk = Walk {
        policy,
        present: 0,
        pending: Vec::new(),
        scratch: Scratch::default(),
    };
    let root = Place {
        open: Conditions::MAX,
        offset: 0,
        ended: 0,
    };
    let found = match content {
        Content::Nothing => return None,
        Content::Body(document) => walk.node(document.root(), root),
        Content::Attributes(all) => all.iter().fold(Choices::NONE, |found, (name, value)| {
            found.and(match (walk.follow(root, name), value) {
                (None, _) => Choices::NONE,
                (Some(place), Attribute::String(text)) => walk.leaf(Leaf::String(text), place),
                (Some(place), Attribute::Number(number)) => walk.leaf(Leaf::Number(*number), place),
                (Some(place), Attribute::Array(array)) => walk.node(array.root(), place),
            })
        }),
    };
    Some((found, walk.present))
}

impl<'a> Walk<'a> {
    /// The recursion is limited by the depth of a document's index.
    fn node(&mut self, node: Node<'a>, place: Place) -> Choices {
        match node.value() {
            // Conditions have to hold in the same element.
            Value::Array(elements) => {
                elements.fold(Choices::NONE, |found, it| found.or(self.node(it, place)))
            }
            Value::Object(children) => self.object(children, place),
            Value::Null => self.leaf(Leaf::Null, place),
            Value::Boolean(value) => self.leaf(Leaf::Boolean(value), place),
            Value::Number(text) => self.leaf(Leaf::Number(json::number(text)), place),
            Value::String(text) => self.leaf(Leaf::String(&text), place),
        }
    }

    fn object(&mut self, children: Children<'a>, place: Place) -> Choices {
        let start = self.pending.len();
        for (key, member) in children.members() {
            let Some(place) = self.follow(place, &key) else {
                continue;
            };
            // Two keys lead to the same place only if they are equal, and then the last one counts.
            match self.pending[start..].binary_search_by_key(&place, |(place, _)| *place) {
                Ok(at) => self.pending[start + at].1 = member,
                Err(at) => self.pending.insert(start + at, (place, member)),
            }
        }
        let mut found = Choices::NONE;
        while self.pending.len() > start
            && let Some((place, member)) = self.pending.pop()
        {
            found = found.and(self.node(member, place));
        }
        found
    }

    fn leaf(&mut self, leaf: Leaf<'_>, place: Place) -> Choices {
        let here = place.ended;
        if here == 0 {
            return Choices::NONE;
        }
        if !matches!(leaf, Leaf::Null) {
            self.present |= here;
        }
        Choices::only(self.policy.tables.matching(leaf, &mut self.scratch) & here)
    }

    /// Returns the place of a member, or `None` if no path leads there.
    fn follow(&self, place: Place, key: &str) -> Option<Place> {
        let leads_on =
            |rest: &[u8]| rest.get(key.len()) == Some(&b'.') && rest.starts_with(key.as_bytes());
        let (open, offset) = (self.select(place, leads_on), place.offset + key.len() + 1);
        let ended = 0;
        let mut below = Some(Place {
            open,
            offset,
            ended,
        })
        .filter(|_| open != 0)?;
        below.ended = self.select(below, <[u8]>::is_empty);
        Some(below)
    }

    /// Selects open conditions by the rest of their paths.
    fn select(&self, place: Place, is_chosen: impl Fn(&[u8]) -> bool) -> Conditions {
        let paths = self.policy.paths.iter().enumerate();
        let open = paths.filter(|(at, _)| place.open & (1 << at) != 0);
        let chosen = open.filter(|(_, path)| is_chosen(&path.as_bytes()[place.offset..]));
        chosen.fold(0, |all, (at, _)| all | 1 << at)
    }
}

impl Choices {
    /// The only choice is that no condition holds.
    const NONE: Choices = Choices::only(0);

    const fn only(held: Conditions) -> Choices {
        Choices(1 << held)
    }

    pub(super) fn iter(mut self) -> impl Iterator<Item = Conditions> {
        std::iter::from_fn(move || {
            let held = self.0.trailing_zeros() as Conditions;
            self.0 &= self.0.checked_sub(1)?;
            Some(held)
        })
    }

    fn or(self, other: Choices) -> Choices {
        Choices(self.0 | other.0)
    }

    /// Each of these together with each of the others.
    fn and(self, other: Choices) -> Choices {
        let pairs = self
            .iter()
            .flat_map(|held| other.iter().map(move |more| held | more));
        pairs.map(Choices::only).fold(Choices(0), Choices::or)
    }
}
