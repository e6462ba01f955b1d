//! The buffer has a part for each group, so that groups do not wait for each other.

use std::ops::{Range, RangeInclusive};
use std::sync::Arc;

use bytes::Bytes;

use crate::{Layer, LayerCursor};

/// Groups with higher ids share the last part.
pub(super) const PARTS: usize = 65;

pub(super) type BufferedCursor<C> = LayerCursor<Arc<Layer>, LayerCursor<Arc<Layer>, C>>;

/// A clone stays as it is: a commit copies a layer that a cursor or a snapshot still holds.
#[derive(Clone, Debug, Default)]
pub(super) struct Part {
    /// What was committed since the last spill began.
    pub(super) young: Arc<Layer>,
    /// What the last spill took. The base has it, or is getting it.
    pub(super) spilled: Arc<Layer>,
}

impl Part {
    pub(super) fn get(&self, key: &[u8]) -> Option<Option<Bytes>> {
        self.young.get(key).or_else(|| self.spilled.get(key))
    }
}

/// A key begins with the four bytes of its group's id. A higher key never has a lower part.
#[inline]
pub(super) fn part_of(key: &[u8]) -> usize {
    let id = std::array::from_fn(|index| key.get(index).copied().unwrap_or(0));
    (u32::from_be_bytes(id) as usize).min(PARTS - 1)
}

pub(super) fn parts_of(range: &Range<&[u8]>) -> RangeInclusive<usize> {
    part_of(range.start)..=part_of(range.end.max(range.start))
}

/// The rows of `base`, a new cursor of `range`, as the parts have changed them.
pub(super) fn cursor<C>(base: C, parts: &[Part], range: &Range<&[u8]>) -> BufferedCursor<C> {
    let layers = parts.iter().cloned().map(|part| (part.spilled, part.young));
    let (spilled, young) = layers.unzip();
    LayerCursor::new(LayerCursor::new(base, spilled, range), young, range)
}
