//! Chooses the shards for new partitions and topics.

use std::collections::BTreeMap;

use squorum_types::{NodeId, ShardId};

use crate::{GroupPlacement, Placement};

/// The shards that new partitions may be placed on.
#[derive(Debug)]
pub struct OpenShards<'a> {
    placement: &'a Placement,
    /// The shards, in an order in which consecutive ones have different leaders.
    order: Vec<(ShardId, &'a GroupPlacement)>,
}

impl<'a> OpenShards<'a> {
    /// Selects the open shards that are suitable, or all open shards if none is.
    pub fn new(placement: &'a Placement, is_suitable: impl Fn(ShardId) -> bool) -> OpenShards<'a> {
        let open = placement.shards().filter(|(_, shard)| shard.is_open);
        let mut order = Vec::from_iter(open.clone().filter(|(id, _)| is_suitable(*id)));
        if order.is_empty() {
            order.extend(open);
        }
        let mut counts = BTreeMap::new();
        let ranked = order.into_iter().map(|(id, shard)| {
            let count = counts.entry(shard.leader).or_insert(0_usize);
            *count += 1;
            ((*count, shard.leader), (id, shard))
        });
        let order = BTreeMap::from_iter(ranked).into_values().collect();
        OpenShards { placement, order }
    }

    /// Returns up to `count` shards to add to `used`, so that as few of them as possible share a
    /// leader or a replica. Consecutive values of `sequence` start at different shards and leaders.
    pub fn choose(&self, used: &[ShardId], count: u16, sequence: u64) -> Vec<ShardId> {
        let mut order = self.order.clone();
        let length = order.len().max(1) as u64;
        // Skipping a shard in each round spreads queues that are created in a fixed pattern, such
        // as each queue followed by its dead-letter queue.
        order.rotate_left((sequence.wrapping_add(sequence / length) % length) as usize);
        order.retain(|(id, _)| !used.contains(id));
        let mut usage = Usage::default();
        let used = used.iter().filter_map(|id| self.placement.shard(*id));
        used.for_each(|shard| usage.add(shard));
        let chosen = (0..count).map_while(|_| {
            let best = (0..order.len()).min_by_key(|at| usage.overlap(order[*at].1))?;
            let (id, shard) = order.remove(best);
            usage.add(shard);
            Some(id)
        });
        chosen.collect()
    }
}

/// The number of a queue's partitions that each node leads and stores.
#[derive(Default)]
struct Usage {
    led: BTreeMap<Option<NodeId>, usize>,
    stored: BTreeMap<NodeId, usize>,
}

impl Usage {
    fn add(&mut self, shard: &GroupPlacement) {
        *self.led.entry(shard.leader).or_default() += 1;
        for node in &shard.target {
            *self.stored.entry(*node).or_default() += 1;
        }
    }

    fn overlap(&self, shard: &GroupPlacement) -> (usize, usize) {
        let stored = shard.target.iter().filter_map(|node| self.stored.get(node));
        let led = self.led.get(&shard.leader).copied().unwrap_or(0);
        (led, stored.map(|count| count * count).sum())
    }
}
