#![allow(clippy::unwrap_used)]

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use squorum_types::service::QueueInfo;
use squorum_types::{
    AccountId, NodeId, QueueAttributes, QueueId, QueueName, Region, ShardId, Timestamp,
};

use super::*;
use crate::plan::{DiskUsage, NodeCondition, Observations, forecast};
use crate::{ClusterMembership, Member, Placement, ReplicationFactor};

const QUEUE: QueueId = QueueId(7);
const MIB: u64 = 1 << 20;

fn cluster(node_count: u64) -> (Placement, Observations) {
    let nodes = BTreeSet::from_iter((0..node_count).map(NodeId));
    let membership = ClusterMembership {
        members: Vec::from_iter(nodes.iter().map(|it| Member::active(*it, String::new()))),
        placement: Placement::everywhere(ReplicationFactor::Three, &nodes, 8),
        ..ClusterMembership::default()
    };
    let observed = Observations {
        initial_shard_count: 8,
        nodes: nodes.iter().map(|it| (*it, NodeCondition::UP)).collect(),
        ..Observations::default()
    };
    (forecast(&membership, &observed).placement, observed)
}

fn leaders(placement: &Placement, shards: &[ShardId]) -> BTreeSet<NodeId> {
    let shards = shards.iter().map(|it| placement.shard(*it).unwrap());
    shards.filter_map(|shard| shard.leader).collect()
}

/// A standard queue whose width follows the load that a test reports for it.
struct Scenario {
    placement: Placement,
    observed: Observations,
    other_loads: BTreeMap<ShardId, ShardLoad>,
    tracker: WidthTracker,
    queue: QueueInfo,
}

impl Scenario {
    /// Starts with a queue from before the placement, which has no list of shards.
    fn new(node_count: u64) -> Scenario {
        let (placement, observed) = cluster(node_count);
        Scenario {
            placement,
            observed,
            other_loads: BTreeMap::new(),
            tracker: WidthTracker::new(10_000, 300_000),
            queue: QueueInfo {
                id: QUEUE,
                partition_count: 3,
                account: AccountId::default(),
                region: Region::default(),
                name: QueueName::parse("jobs").unwrap(),
                version: 1,
                attributes: QueueAttributes::standard(),
                deduplicates_by_group: false,
                deduplication_key: 0,
                created_at: Timestamp(0),
                modified_at: Timestamp(0),
                extra_active_partitions: 0,
                shards: Vec::new(),
                controls: Default::default(),
                limits_epoch: 0,
            },
        }
    }

    fn shards(&self) -> Vec<ShardId> {
        self.queue.partitions(8).map(|it| it.shard).collect()
    }

    /// Reports `load` for every active partition for some seconds, and returns the final width.
    fn run(&mut self, seconds: u64, load: &ShardLoad) -> u16 {
        for _ in 0..seconds {
            let mut loads = self.other_loads.clone();
            let active = self
                .shards()
                .into_iter()
                .take(self.queue.active_partitions().into());
            loads.extend(active.map(|shard| (shard, load.clone())));
            let load = ClusterLoad::new(&self.placement, &self.observed, &loads);
            let find = |id| (id == QUEUE).then(|| Arc::new(self.queue.clone()));
            for WidthChange { change, .. } in self.tracker.update(&load, 1_000, find) {
                self.queue.shards = [self.shards(), change.added].concat();
                self.queue.partition_count = self.queue.shards.len() as u16;
                self.queue.extra_active_partitions = change.active_count - 1;
            }
        }
        self.queue.active_partitions()
    }
}

fn load(busy_percent: u32, commands_per_entry: u32, share_percent: u32, mib: u64) -> ShardLoad {
    let partition = PartitionLoad {
        share_percent,
        bytes: mib * MIB,
    };
    ShardLoad {
        busy_percent,
        commands_per_entry,
        partitions: BTreeMap::from([(QUEUE, partition)]),
    }
}

#[test]
fn new_queues_use_disjoint_nodes_and_take_turns() {
    let (placement, _) = cluster(9);
    let open = OpenShards::new(&placement, |_| true);
    let mut first = Vec::new();
    for sequence in 0..24 {
        let shards = open.choose(&[], 3, sequence);
        let nodes = shards
            .iter()
            .flat_map(|it| &placement.shard(*it).unwrap().target);
        assert_eq!(BTreeSet::from_iter(nodes).len(), 9);
        first.push(shards[0]);
    }
    assert_eq!(leaders(&placement, &first[..9]).len(), 9);
    assert_eq!(BTreeSet::from_iter(first).len(), 24);
}

#[test]
fn new_queues_avoid_closed_and_unsuitable_shards() {
    let (mut placement, _) = cluster(3);
    placement.groups[1].is_open = false;
    let choose = |is_suitable: fn(ShardId) -> bool| {
        OpenShards::new(&placement, is_suitable).choose(&[], 32, 0)
    };
    assert_eq!(choose(|shard| shard.0 < 2), [ShardId(1)]);
    assert_eq!(choose(|_| false).len(), 7);
}

#[test]
fn the_partitions_of_a_queue_have_different_leaders() {
    let (placement, _) = cluster(50);
    let open = OpenShards::new(&placement, |_| true);
    assert_eq!(leaders(&placement, &open.choose(&[], 32, 5)).len(), 32);
}

#[test]
fn a_busy_queue_widens_in_steps_and_narrows_when_calm() {
    let (mut scenario, busy) = (Scenario::new(12), load(90, 8, 100, 0));
    assert_eq!(
        [9, 1, 10, 10, 60].map(|it| scenario.run(it, &busy)),
        [1, 3, 9, 12, 12]
    );
    assert_eq!(leaders(&scenario.placement, &scenario.shards()).len(), 12);
    assert_eq!(scenario.run(600, &load(30, 1, 100, 0)), 12);
    assert_eq!(scenario.run(300, &load(5, 1, 100, 0)), 3);
    assert_eq!(
        [299, 1].map(|it| scenario.run(it, &ShardLoad::default())),
        [3, 1]
    );
    assert_eq!(scenario.shards().len(), 12);
}

#[test]
fn a_queue_is_not_widened_if_that_would_not_help() {
    let busy = load(90, 8, 100, 0);
    assert_eq!(Scenario::new(3).run(60, &load(90, 8, 100, 500)), 1);
    assert_eq!(Scenario::new(9).run(60, &load(90, 1, 100, 0)), 1);
    assert_eq!(Scenario::new(9).run(60, &load(90, 8, 10, 0)), 1);
    let mut saturated = Scenario::new(9);
    saturated.other_loads = (0..24).map(|it| (ShardId(it), busy.clone())).collect();
    assert_eq!(saturated.run(60, &busy), 1);
    let mut fifo = Scenario::new(9);
    fifo.queue.attributes = QueueAttributes::fifo();
    assert_eq!(fifo.run(60, &busy), 1);
}

#[test]
fn a_backlog_widens_a_queue_if_it_is_large_for_the_cluster_or_the_disk() {
    let backlog = load(1, 1, 100, 50);
    assert_eq!(Scenario::new(9).run(1, &backlog), 3);
    assert_eq!(Scenario::new(9).run(600, &backlog), 9);
    let mut even = Scenario::new(9);
    even.observed.shard_bytes = (0..24).map(|it| (ShardId(it), 50 * MIB)).collect();
    assert_eq!(even.run(60, &backlog), 1);
    let leader = leaders(&even.placement, &even.shards()[..1]).pop_first();
    even.observed.nodes.get_mut(&leader.unwrap()).unwrap().disk = Some(DiskUsage {
        used_bytes: 8_000 * MIB,
        capacity_bytes: 10_000 * MIB,
    });
    assert_eq!(even.run(1, &backlog), 3);
}
