//! Runs the planner on random clusters of 3 to 50 nodes while they change.
//!
//! Set `SQUORUM_SEED=n` to run a single seed, or `SQUORUM_LONG=1` to run many more seeds.

use squorum_types::{NodeId, Random, ShardId};

use super::cluster::{Cluster, MIB, REPLACE_AFTER_MS};
use crate::plan::DiskUsage;
use crate::{MEMBERS_MAX, ReplicationFactor, SHARDS_MAX};

const ZONE_SETS: [&str; 7] = [".", "ab", "abc", "abc", "aaabc", "abcde", "abc."];

#[test]
fn random_layouts_converge_and_keep_the_zone_rule() {
    let count = std::env::var_os("SQUORUM_LONG").map_or(60, |_| 2_000);
    let seed = std::env::var("SQUORUM_SEED").ok();
    let seeds = seed.map_or(0..count, |it| {
        it.parse().unwrap()..it.parse::<u64>().unwrap() + 1
    });
    for seed in seeds {
        let result = std::panic::catch_unwind(|| run(&mut Random::new(seed)));
        assert!(result.is_ok(), "failed with SQUORUM_SEED={seed}");
    }
}

fn pick<T: Copy>(random: &mut Random, values: &[T]) -> T {
    values[random.below(values.len() as u64) as usize]
}

fn zones(random: &mut Random, set: &str, count: u64) -> String {
    String::from_iter((0..count).map(|_| char::from(pick(random, set.as_bytes()))))
}

fn factor(random: &mut Random) -> ReplicationFactor {
    use ReplicationFactor::{Five, Three};
    pick(random, &[Three, Three, Five])
}

fn run(random: &mut Random) {
    let zone_set = pick(random, &ZONE_SETS);
    let size_max = pick(random, &[3, 8, 8, 20, 48]);
    let size = 3 + random.below(size_max);
    let (shard_count, seeds) = (
        pick(random, &[1, 4, 8, 8, 64]),
        zones(random, zone_set, size),
    );
    let mut cluster = Cluster::new(factor(random), shard_count, &seeds);
    cluster.converge();
    let has_data = random.once_in(2);
    if has_data {
        add_data(&mut cluster, random);
    }
    for _ in 0..random.below(40) {
        if random.once_in(3) {
            disturb(&mut cluster, random, zone_set);
        }
        cluster.step();
        cluster.finish(|_| random.once_in(2));
    }
    // The planner must come to rest even while nodes are down.
    cluster.converge();
    for member in cluster.membership.members.clone() {
        cluster.silence(member.node.0, 0);
        cluster.condition(member.node.0).is_standby = false;
    }
    cluster.placement_mut().is_paused = false;
    cluster.converge();
    for condition in cluster.observed.nodes.values_mut() {
        condition.disk = None;
    }
    cluster.converge();
    check_result(&cluster, has_data);
}

fn add_data(cluster: &mut Cluster, random: &mut Random) {
    for shard in (0..cluster.placement().shard_count()).map(ShardId) {
        let mib_max = pick(random, &[1, 100, 1_000]);
        (cluster.observed.shard_bytes).insert(shard, random.below(mib_max * MIB));
    }
    for node in cluster.membership.active_set() {
        let used_bytes = cluster.bytes_of(node.0);
        cluster.condition(node.0).disk = Some(DiskUsage {
            used_bytes,
            capacity_bytes: used_bytes + random.below(4_000 * MIB),
        });
    }
}

fn disturb(cluster: &mut Cluster, random: &mut Random, zone_set: &str) {
    let active = Vec::from_iter(cluster.membership.active());
    let NodeId(node) = pick(random, &active);
    match random.below(10) {
        0..=2 => {
            let count = (1 + random.below(6)).min((MEMBERS_MAX - active.len()) as u64);
            cluster.join(&zones(random, zone_set, count));
        }
        3 if active.len() > 3 => cluster.drain(node),
        3..=5 => cluster.silence(node, pick(random, &[0, 2_000, 20_000, REPLACE_AFTER_MS])),
        6 => {
            let zone = cluster
                .membership
                .member(NodeId(node))
                .unwrap()
                .zone
                .clone();
            let members = cluster.membership.members.clone();
            for member in members
                .iter()
                .filter(|it| it.zone == zone && !zone.is_empty())
            {
                cluster.silence(member.node.0, REPLACE_AFTER_MS);
            }
        }
        7 => cluster.condition(node).is_standby ^= true,
        8 => cluster.placement_mut().replication_factor = Some(factor(random)),
        _ => cluster.placement_mut().is_paused ^= true,
    }
}

fn check_result(cluster: &Cluster, has_data: bool) {
    let (placement, nodes) = (cluster.placement(), cluster.usable());
    let factor = placement.factor().get();
    assert_eq!(cluster.plan().blocked, []);
    for (id, group) in placement.iter() {
        let count = group.target.len();
        assert!(group.is_settled() && group.is_open && group.leader.is_some());
        assert!(group.target.is_subset(&nodes), "{id}");
        assert!(count == factor.min(nodes.len()) || (id.0 == 0 && count == 5 && nodes.len() >= 7));
        let is_safe = cluster.is_zone_safe(&group.target);
        assert!(is_safe || !cluster.can_be_zone_safe(count), "{id}");
    }
    if nodes.len() > factor {
        let wanted = (8 * nodes.len() / factor).min(SHARDS_MAX.into());
        assert!(usize::from(placement.shard_count()) >= wanted);
    }
    if has_data {
        return;
    }
    // The zone rule never prevents a move within a zone.
    let zone = |node: &NodeId| &cluster.membership.member(*node).unwrap().zone;
    let counts = Vec::from_iter(
        nodes
            .iter()
            .map(|it| (zone(it), cluster.shards_of(it.0).len())),
    );
    for (zone, count) in &counts {
        let mut neighbors = counts.iter().filter(|(other, _)| other == zone);
        assert!(neighbors.all(|(_, it)| *it <= count + 1), "{counts:?}");
    }
}
