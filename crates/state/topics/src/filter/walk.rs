//! Traverses a message to find the combinations of conditions that it satisfies.

use super::filterable::{Attribute, Content};
use super::tables::{Leaf, Scratch};
use super::{Conditions, FilterPolicy};
use crate::json::{self, Children, Node, Value};

/// A set of [`Conditions`] values, with one bit for each of the 32 possible combinations.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Choices(u32);

/// A position in a message, described by how far it matches the path of each condition.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct PathPosition {
    /// The conditions whose paths pass through this position.
    open: Conditions,
    /// Number of bytes of those paths that have been matched so far.
    offset: usize,
    /// The subset of `open` whose paths end at this position.
    ended: Conditions,
}

struct Walk<'a> {
    policy: &'a FilterPolicy,
    /// The conditions whose paths lead to a non-null value.
    present: Conditions,
    /// A stack of object members that have not been visited yet, sorted within each object.
    pending: Vec<(PathPosition, Node<'a>)>,
    scratch: Scratch,
}

/// Returns the combinations of conditions that the message satisfies, and the conditions for which
/// the message has a value. Returns `None` if the content cannot match any policy.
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
                (Some(position), Attribute::Number(number)) => {
                    walk.leaf(Leaf::Number(*number), position)
                }
                (Some(position), Attribute::Array(array)) => walk.node(array.root(), position),
            })
        }),
    };
    Some((found, walk.present))
}

impl<'a> Walk<'a> {
    /// Evaluates a node recursively. The recursion is bounded, because a document's index has a
    /// maximum depth.
    fn node(&mut self, node: Node<'a>, position: PathPosition) -> Choices {
        match node.value() {
            // Conditions must be satisfied by the same array element, so the results for different
            // elements are alternatives.
            Value::Array(elements) => {
                elements.fold(Choices::NONE, |found, it| found.or(self.node(it, position)))
            }
            Value::Object(children) => self.object(children, position),
            Value::Null => self.leaf(Leaf::Null, position),
            Value::Boolean(value) => self.leaf(Leaf::Boolean(value), position),
            Value::Number(text) => self.leaf(Leaf::Number(json::number(text)), position),
            Value::String(text) => self.leaf(Leaf::String(&text), position),
        }
    }

    fn object(&mut self, children: Children<'a>, position: PathPosition) -> Choices {
        let start = self.pending.len();
        for (key, member) in children.members() {
            let Some(position) = self.follow(position, &key) else {
                continue;
            };
            // Only duplicate keys map to the same position. The last occurrence wins.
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

    /// Returns the position of the object member `key`, or `None` if no condition's path includes
    /// it.
    fn follow(&self, position: PathPosition, key: &str) -> Option<PathPosition> {
        let continues_with_key =
            |rest: &[u8]| rest.get(key.len()) == Some(&b'.') && rest.starts_with(key.as_bytes());
        let (open, offset) = (
            self.select(position, continues_with_key),
            position.offset + key.len() + 1,
        );
        let ended = 0;
        let mut below = Some(PathPosition {
            open,
            offset,
            ended,
        })
        .filter(|_| open != 0)?;
        below.ended = self.select(below, <[u8]>::is_empty);
        Some(below)
    }

    /// Returns the open conditions whose remaining path satisfies `is_chosen`.
    fn select(&self, position: PathPosition, is_chosen: impl Fn(&[u8]) -> bool) -> Conditions {
        let paths = self.policy.paths.iter().enumerate();
        let open = paths.filter(|(at, _)| position.open & (1 << at) != 0);
        let chosen = open.filter(|(_, path)| is_chosen(&path.as_bytes()[position.offset..]));
        chosen.fold(0, |all, (at, _)| all | 1 << at)
    }
}

impl Choices {
    /// The set that contains only the empty combination, in which no condition is satisfied.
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

    /// Returns the union of each combination in `self` with each combination in `other`.
    fn and(self, other: Choices) -> Choices {
        let pairs = self
            .iter()
            .flat_map(|held| other.iter().map(move |more| held | more));
        pairs.map(Choices::only).fold(Choices(0), Choices::or)
    }
}
