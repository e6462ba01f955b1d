//! A lookup table for overlapping ranges. A single binary search finds every range that contains a
//! given value.

use std::ops::{BitOrAssign, Range};

/// A bit set of up to [`Groups::MAX`] groups. Each group represents one list of values in a policy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Groups([u64; 3]);

impl Groups {
    pub(super) const MAX: usize = 192;

    pub(super) fn only(group: usize) -> Groups {
        let mut groups = Groups::default();
        groups.0[group / 64] = 1 << (group % 64);
        groups
    }

    pub(super) fn contains_all(self, other: Groups) -> bool {
        (0..self.0.len()).all(|word| other.0[word] & !self.0[word] == 0)
    }

    /// Returns the bits for groups 0 to 7.
    pub(super) fn lowest(self) -> u8 {
        self.0[0] as u8
    }
}

impl BitOrAssign for Groups {
    fn bitor_assign(&mut self, other: Groups) {
        for (word, more) in self.0.iter_mut().zip(other.0) {
            *word |= more;
        }
    }
}

/// A set of possibly overlapping ranges, each of which belongs to a group.
#[derive(Clone, Debug)]
pub(super) struct Ranges<K> {
    /// The endpoints of all ranges, sorted and deduplicated.
    bounds: Vec<K>,
    /// The matching groups for each interval between two adjacent bounds. Element `i` applies to
    /// the values from `bounds[i]` up to the next bound.
    groups: Vec<Groups>,
}

impl<K: Ord + Clone> Ranges<K> {
    pub(super) fn new(ranges: &[(Range<K>, Groups)]) -> Ranges<K> {
        let ends = ranges
            .iter()
            .flat_map(|(range, _)| [&range.start, &range.end]);
        let mut bounds: Vec<K> = ends.cloned().collect();
        bounds.sort_unstable();
        bounds.dedup();
        let mut groups = vec![Groups::default(); bounds.len()];
        for (range, group) in ranges {
            let position = |end: &K| bounds.partition_point(|bound| bound < end);
            for covered in &mut groups[position(&range.start)..position(&range.end)] {
                *covered |= *group;
            }
        }
        Ranges { bounds, groups }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.bounds.is_empty()
    }

    /// Returns the groups whose ranges contain a value. Instead of passing the value itself, the
    /// caller passes the predicate `is_reached`, which must return `true` if a bound is less than
    /// or equal to the value.
    pub(super) fn find(&self, is_reached: impl FnMut(&K) -> bool) -> Groups {
        let last = self.bounds.partition_point(is_reached).checked_sub(1);
        last.map_or_else(Groups::default, |at| self.groups[at])
    }
}

/// A string that sorts in byte order. The first eight bytes are also stored inline, because most
/// comparisons do not need to look any further.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TextKey {
    start: u64,
    bytes: Box<[u8]>,
}

impl TextKey {
    pub(super) fn new(parts: &[&[u8]]) -> TextKey {
        let bytes: Box<[u8]> = parts.concat().into();
        let start = start_of(&bytes);
        TextKey { start, bytes }
    }
}

impl Ranges<TextKey> {
    pub(super) fn find_text(&self, text: &[u8]) -> Groups {
        let start = start_of(text);
        self.find(|bound| match bound.start == start {
            true => *bound.bytes <= *text,
            false => bound.start < start,
        })
    }
}

fn start_of(text: &[u8]) -> u64 {
    let bytes = text.iter().zip((0..8).rev());
    bytes.fold(0, |start, (byte, place)| {
        start | u64::from(*byte) << (8 * place)
    })
}
