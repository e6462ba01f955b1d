//! Relieves full disks, and evens out the data and the replicas.
//!
//! These moves are optional. They involve only shards whose voters are all up, so a restart causes
//! none of them.

use std::cmp::Reverse;

use super::MoveReason;
use super::layout::{GENERATIONS, Layout, META, Node};

/// A disk is relieved when more than this percentage of it is in use.
const FULL_PERCENT: u64 = 85;

/// An optional move may fill a disk up to this percentage. The gap to [`FULL_PERCENT`] keeps a
/// replica from moving back to the disk that it was taken from.
pub(super) const RECEIVE_PERCENT_MAX: u64 = 70;

/// A node gives data away when it stores more than this percentage of the average.
const HEAVY_PERCENT: u64 = 120;

/// A replica that could move to another node.
#[derive(Clone, Copy)]
struct Swap {
    group: usize,
    from: usize,
    to: usize,
}

impl Layout {
    pub(super) fn relieve_disks(&mut self) {
        if !self.nodes.iter().any(is_full) {
            return;
        }
        let shards = self.movable_shards();
        self.swap_best(
            &shards,
            GENERATIONS - 1,
            MoveReason::Disk,
            |layout, swap| {
                let (from, bytes) = (&layout.nodes[swap.from], layout.groups[swap.group].bytes);
                (is_full(from) && (bytes > 0 || from.is_standby)).then_some(bytes)
            },
        );
    }

    /// Evens out the data first, and then each generation of shards. A step waits until the earlier
    /// ones are complete, because they change what it has to do.
    pub(super) fn balance(&mut self) {
        let usable = self.nodes.iter().filter(|node| node.is_usable());
        let total = usable
            .clone()
            .fold(0, |sum, it| it.weight.saturating_add(sum));
        let heavy = (total / usable.count().max(1) as u64 / 100).saturating_mul(HEAVY_PERCENT);
        let shards = self.movable_shards();
        let weighty = shards.iter().filter(|it| self.groups[**it].weight > 0);
        let weighty: Vec<_> = weighty.copied().collect();
        let evens_out_data = |layout: &Layout, swap: Swap| {
            let (from, to) = (layout.nodes[swap.from].weight, layout.nodes[swap.to].weight);
            let weight = layout.groups[swap.group].weight;
            // The margin ignores gains that are too small to be worth a copy.
            let is_worthwhile = from.saturating_sub(to) >= weight.saturating_add(weight / 4);
            (from > heavy && is_worthwhile).then_some((from, weight))
        };
        if self.swap_best(&weighty, 0, MoveReason::Data, evens_out_data) {
            return;
        }
        for generation in 0..GENERATIONS {
            let evens_out_replicas = |layout: &Layout, swap: Swap| {
                let (from, to) = (&layout.nodes[swap.from], &layout.nodes[swap.to]);
                let weight = layout.groups[swap.group].weight;
                let keeps_data_even =
                    weight == 0 || to.weight.saturating_add(weight) <= heavy.max(from.weight);
                let is_uneven = from.counts[generation] > to.counts[generation] + 1;
                (is_uneven && keeps_data_even).then(|| (from.load(generation), Reverse(weight)))
            };
            let shards = shards.iter().copied();
            let shards =
                Vec::from_iter(shards.filter(|it| self.groups[*it].generation == generation));
            if self.swap_best(&shards, generation, MoveReason::Balance, evens_out_replicas) {
                return;
            }
        }
    }

    fn movable_shards(&self) -> Vec<usize> {
        let wanted = self.wanted_count(META + 1);
        let shards = META + 1..self.groups.len();
        let shards =
            shards.filter(|it| self.is_calm(*it) && self.groups[*it].target.len() == wanted);
        shards.collect()
    }

    /// Gives each node that is free the replica with the highest score, starting with the least
    /// loaded node. Returns `true` if any replica has a score, even if its move has to wait.
    fn swap_best<Score: Ord>(
        &mut self,
        shards: &[usize],
        generation: usize,
        reason: MoveReason,
        score: impl Fn(&Layout, Swap) -> Option<Score>,
    ) -> bool {
        let nodes = (0..self.nodes.len()).filter(|node| self.nodes[*node].is_healthy());
        let mut nodes: Vec<_> = nodes.collect();
        nodes.sort_by_key(|node| {
            let node = &self.nodes[*node];
            let weight = (reason != MoveReason::Balance).then_some(node.weight);
            (weight, node.load(generation))
        });
        let mut has_work = false;
        for to in nodes {
            let mut best: Option<(Score, Swap)> = None;
            for group in shards.iter().copied() {
                for from in self.groups[group].target.iter().copied() {
                    let swap = Swap { group, from, to };
                    let score = score(self, swap);
                    let better = score.filter(|it| best.as_ref().is_none_or(|best| *it > best.0));
                    if let Some(score) = better.filter(|_| self.allows(swap)) {
                        best = Some((score, swap));
                    }
                }
            }
            has_work |= best.is_some();
            if let Some((_, Swap { group, from, .. })) = best
                && !self.nodes[to].is_receiving
            {
                self.start_move(group, self.swapped(group, from, to), reason);
            }
        }
        has_work
    }

    fn allows(&self, Swap { group, from, to }: Swap) -> bool {
        let placed = &self.groups[group];
        placed.is_settled
            && !self.is_frozen(group)
            && !self.nodes[to].has_stop_permit
            && !placed.target.contains(&to)
            && self.nodes[to].has_space(RECEIVE_PERCENT_MAX, placed.bytes)
            && self.zones.excess(&self.swapped(group, from, to))
                <= self.zones.excess(&placed.target)
    }
}

fn is_full(node: &Node) -> bool {
    // A deleted replica occupies the disk until it is compacted. Without the second condition, the
    // node would give away all of its replicas in the meantime.
    let is_full = node
        .disk
        .is_some_and(|disk| disk.exceeds(FULL_PERCENT, 0) && node.bytes > disk.capacity_bytes / 2);
    is_full || node.is_standby
}
