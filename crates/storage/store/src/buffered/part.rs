//! The buffer is split into one part per Raft group, so that groups do not contend for a lock.

use std::mem;
use std::ops::{Range, RangeInclusive};
use std::sync::Arc;

use bytes::Bytes;

use crate::{Layer, LayerCursor};

/// Number of parts in the buffer. The metadata group and up to 256 shards each have their own part,
/// and all higher IDs share the last part.
pub(super) const PARTS: usize = 258;

pub(super) type BufferedCursor<C> = LayerCursor<Arc<Layer>, LayerCursor<Arc<Layer>, C>>;

/// The buffered writes of one group.
///
/// Cloning a part gives an immutable snapshot of it. The layers are copy-on-write, so a commit
/// never modifies a layer that a cursor or snapshot is still using.
#[derive(Clone, Debug, Default)]
pub(super) struct Part {
    /// The writes that have not been handed to the base store yet.
    pub(super) active: Arc<Layer>,
    /// The writes that were most recently handed to the base store. Their commit may still be in
    /// progress.
    pub(super) spilled: Arc<Layer>,
}

impl Part {
    pub(super) fn get(&self, key: &[u8]) -> Option<Option<Bytes>> {
        self.active.get(key).or_else(|| self.spilled.get(key))
    }

    /// Moves the spilled writes back into the active layer, whose own writes take precedence.
    pub(super) fn merge_layers(&mut self) {
        let mut merged = Arc::unwrap_or_clone(mem::take(&mut self.spilled));
        for write in self.active.sorted_writes() {
            merged.write(write);
        }
        self.active = Arc::new(merged);
    }
}

/// Returns the index of the buffer part that stores `key`. The part is chosen by the four-byte
/// group ID at the start of the key, so the parts are in key order.
#[inline]
pub(super) fn part_of(key: &[u8]) -> usize {
    let id = std::array::from_fn(|index| key.get(index).copied().unwrap_or(0));
    (u32::from_be_bytes(id) as usize).min(PARTS - 1)
}

pub(super) fn parts_of(range: &Range<&[u8]>) -> RangeInclusive<usize> {
    part_of(range.start)..=part_of(range.end.max(range.start))
}

/// Returns a cursor that merges the writes in `parts` with `base`, which must be a newly opened
/// cursor over `range`.
pub(super) fn cursor<C>(base: C, parts: &[Part], range: &Range<&[u8]>) -> BufferedCursor<C> {
    let layers = parts
        .iter()
        .cloned()
        .map(|part| (part.spilled, part.active));
    let (spilled, active) = layers.unzip();
    LayerCursor::new(LayerCursor::new(base, spilled, range), active, range)
}
