//! Walks through a message to find out which of a policy's conditions it satisfies together.

use super::filterable::{Attribute, Content};
use super::numeric::NumberKey;
use super::tables::{Leaf, Scratch};
use super::{Conditions, FilterPolicy};
use crate::json::{Children, Node, Value};

/// The combinations of conditions that a message can satisfy at the same time.
///
/// A policy has at most five conditions, so there are 32 possible [`Conditions`] values. This set
/// uses one bit for each.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Choices(u32);

/// Tracks how much of each condition's path has been matched while descending into a message.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct PathPosition {
    /// The conditions whose paths match the keys that we have followed so far.
    open: Conditions,
    /// The length of the prefix that has been matched so far, in bytes. It is the same for every
    /// path in `open`.
    offset: usize,
    /// The conditions whose entire path has been matched. These are the conditions that apply to
    /// the current value.
    ended: Conditions,
}

struct Walk<'a> {
    policy: &'a FilterPolicy,
    /// The conditions for which we have found a non-null value in the message.
    present: Conditions,
    /// A stack of the object members that we still need to visit. The members of each object are
    /// kept sorted.
    pending: Vec<(PathPosition, Node<'a>)>,
    scratch: Scratch,
}

/// Evaluates a policy's conditions against a message. Returns the combinations of conditions that
/// the message satisfies, and the set of conditions whose paths lead to a value in the message.
///
/// Returns `None` if the message has no content that a policy could match.
pub(super) fn walk(policy: &FilterPolicy, content: &Content) -> Option<(Choices, Conditions)> {
    let mut walk = Walk {
        policy,
        present: 0,
        pending: Vec::new(),
        scratch: Scratch::default(),
    };
    let root = PathPosition {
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
                (Some(position), Attribute::String(text)) => {
                    walk.leaf(Leaf::String(text), position)
                }
                (Some(position), Attribute::Number(key)) => walk.leaf(Leaf::Number(*key), position),
                (Some(position), Attribute::Array(array)) => walk.node(array.root(), position),
            })
        }),
    };
    Some((found, walk.present))
}

impl<'a> Walk<'a> {
    /// Evaluates a node and its children. This cannot recurse too deeply, because a document is
    /// only indexed up to a maximum depth.
    fn node(&mut self, node: Node<'a>, position: PathPosition) -> Choices {
        match node.value() {
            // Treat each array element as a separate alternative. Two conditions are only satisfied
            // together if the same element satisfies both of them.
            Value::Array(elements) => {
                elements.fold(Choices::NONE, |found, it| found.or(self.node(it, position)))
            }
            Value::Object(children) => self.object(children, position),
            Value::Null => self.leaf(Leaf::Null, position),
            Value::Boolean(value) => self.leaf(Leaf::Boolean(value), position),
            Value::Number(text) => self.leaf(Leaf::Number(NumberKey::of(text)), position),
            Value::String(text) => self.leaf(Leaf::String(&text), position),
        }
    }

    fn object(&mut self, children: Children<'a>, position: PathPosition) -> Choices {
        let start = self.pending.len();
        for (key, member) in children.members() {
            let Some(position) = self.follow(position, &key) else {
                continue;
            };
            // If the stack already has a member at this position, the object contains a duplicate
            // key. In that case the last occurrence wins.
            match self.pending[start..].binary_search_by_key(&position, |(position, _)| *position) {
                Ok(at) => self.pending[start + at].1 = member,
                Err(at) => self.pending.insert(start + at, (position, member)),
            }
        }
        let mut found = Choices::NONE;
        while self.pending.len() > start
            && let Some((position, member)) = self.pending.pop()
        {
            found = found.and(self.node(member, position));
        }
        found
    }

    fn leaf(&mut self, leaf: Leaf<'_>, position: PathPosition) -> Choices {
        let here = position.ended;
        if here == 0 {
            return Choices::NONE;
        }
        if !matches!(leaf, Leaf::Null) {
            self.present |= here;
        }
        Choices::only(self.policy.tables.matching(leaf, &mut self.scratch) & here)
    }

    /// Descends into the object member `key` and returns the new position. Returns `None` if no
    /// condition refers to that member.
    fn follow(&self, position: PathPosition, key: &str) -> Option<PathPosition> {
        let continues_with_key =
            |rest: &[u8]| rest.get(key.len()) == Some(&b'.') && rest.starts_with(key.as_bytes());
        let (open, offset) = (
            self.select(position, continues_with_key),
            position.offset + key.len() + 1,
        );
        let ended = 0;
        let mut below = (open != 0).then_some(PathPosition {
            open,
            offset,
            ended,
        })?;
        below.ended = self.select(below, <[u8]>::is_empty);
        Some(below)
    }

    /// Returns the subset of `position.open` that `is_chosen` selects. For each condition, the
    /// predicate receives the part of the path that has not been matched yet.
    fn select(&self, position: PathPosition, is_chosen: impl Fn(&[u8]) -> bool) -> Conditions {
        let paths = self.policy.paths.iter().enumerate();
        let open = paths.filter(|(at, _)| position.open & (1 << at) != 0);
        let chosen = open.filter(|(_, path)| is_chosen(&path.as_bytes()[position.offset..]));
        chosen.fold(0, |all, (at, _)| all | 1 << at)
    }
}

impl Choices {
    /// The result for a value that satisfies none of the conditions. Note that this is not the
    /// empty set. It has one element, which is the empty combination of conditions.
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

    /// Merges the results for two different members of an object. Conditions that are satisfied by
    /// different members can hold at the same time. The result therefore contains the union of
    /// every combination in `self` with every combination in `other`.
    fn and(self, other: Choices) -> Choices {
        let pairs = self
            .iter()
            .flat_map(|held| other.iter().map(move |more| held | more));
        pairs.map(Choices::only).fold(Choices(0), Choices::or)
    }
}
