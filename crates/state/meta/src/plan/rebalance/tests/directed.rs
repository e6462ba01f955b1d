use squorum_types::{GroupId, NodeId, ShardId};

use super::cluster::{Cluster, MIB, REPLACE_AFTER_MS};
use crate::plan::{DiskUsage, MoveReason, MoveRejection, Obstacle, forecast, manual_move};
use crate::{MemberState, ReplicationFactor};

#[test]
fn nine_seeds_drop_their_surplus_in_one_move_per_group() {
    for zones in ["abcabcabc", "........."] {
        let mut cluster = Cluster::new(ReplicationFactor::Three, 8, zones);
        let moves = cluster.converge();
        assert_eq!(moves.len(), 9);
        assert!(moves.iter().all(|it| it.reason == MoveReason::Surplus));
        assert_eq!(cluster.placement().groups[0].target.len(), 5);
        for node in 0..9 {
            assert_eq!(cluster.shards_of(node).len(), 8);
            assert!((2..=3).contains(&cluster.leader_count(node)));
        }
    }
}

#[test]
fn leaders_are_even_at_every_size() {
    for zones in ["abc", "..."] {
        let mut grown = Cluster::balanced(zones);
        for size in 4..=20 {
            let all = &zones.repeat(7)[..size];
            grown.join(&all[size - 1..]);
            grown.converge();
            for cluster in [&grown, &Cluster::balanced(all)] {
                let counts = Vec::from_iter((0..size as u64).map(|it| cluster.leader_count(it)));
                let spread = counts.iter().max().unwrap() - counts.iter().min().unwrap();
                assert!(spread <= 1, "{all}: {counts:?}");
            }
        }
    }
}

#[test]
fn a_member_that_starts_late_does_not_change_the_leaders() {
    let leaders = |it: &Cluster| Vec::from_iter(it.placement().shards().map(|(_, it)| it.leader));
    for late in 0..3 {
        let mut cluster = Cluster::new(ReplicationFactor::Three, 8, "...");
        cluster.silence(late, 20_000);
        cluster.step();
        let first = leaders(&cluster);
        assert!(cluster.leader_count(late) >= 2, "{first:?}");
        cluster.silence(late, 0);
        cluster.converge();
        assert_eq!(leaders(&cluster), first);
    }
}

#[test]
fn an_existing_backlog_spreads_over_new_nodes() {
    let backlogs: [&[u64]; 4] = [
        &[9; 8],
        &[9; 3],
        &[0, 0, 9, 0, 9, 0, 0, 9],
        &[8, 8, 8, 8, 4, 4, 4, 4],
    ];
    for (zones, backlog) in ["abc", "..."]
        .iter()
        .flat_map(|it| backlogs.map(|b| (it, b)))
    {
        for joins_at_once in [true, false] {
            let mut cluster = Cluster::balanced(zones);
            let sizes = (0..).map(ShardId).zip(backlog.iter().map(|mib| mib * MIB));
            cluster.observed.shard_bytes = sizes.collect();
            for zone in zones.repeat(2).chars() {
                cluster.join(&zone.to_string());
                if !joins_at_once {
                    cluster.converge();
                }
            }
            cluster.converge();
            let total = backlog.iter().sum::<u64>() * MIB;
            for node in 0..9 {
                let percent = cluster.bytes_of(node) * 100 / total;
                assert!(percent <= 45, "{zones} {backlog:?}: {percent} %");
            }
        }
    }
}

#[test]
fn initial_shards_spread_even_if_their_sizes_are_unknown() {
    let mut cluster = Cluster::balanced("...");
    for _ in 0..6 {
        cluster.join(".");
        cluster.converge();
    }
    for node in 0..9 {
        let shards = cluster.shards_of(node);
        assert_eq!(shards.len(), 8);
        assert!(shards.iter().filter(|shard| shard.0 < 8).count() <= 3);
    }
}

#[test]
fn a_silent_node_keeps_its_replicas_until_it_is_lost() {
    let mut cluster = Cluster::balanced("abcabc");
    cluster.silence(0, REPLACE_AFTER_MS - 1);
    assert_eq!(cluster.plan().changes(), []);
    cluster.silence(0, REPLACE_AFTER_MS);
    cluster.converge();
    assert_eq!(cluster.shards_of(0), []);
    assert_eq!(cluster.shards_of(3).len(), 16);
}

#[test]
fn a_lost_zone_is_rebuilt_in_the_others_and_used_again_when_it_returns() {
    let mut cluster = Cluster::balanced("abcabc");
    cluster.silence(2, REPLACE_AFTER_MS);
    cluster.silence(5, REPLACE_AFTER_MS - 1);
    assert_eq!(cluster.converge(), []);
    cluster.silence(5, REPLACE_AFTER_MS);
    cluster.converge();
    assert_eq!([2, 5].map(|node| cluster.shards_of(node).len()), [0, 0]);
    [2, 5].into_iter().for_each(|node| cluster.silence(node, 0));
    cluster.converge();
    assert_eq!([2, 5].map(|node| cluster.shards_of(node).len()), [8, 8]);
}

#[test]
fn the_nodes_of_a_failed_zone_can_be_removed_one_by_one() {
    let mut cluster = Cluster::balanced("abcabcabc");
    for node in [2, 5, 8] {
        cluster.silence(node, 10_000);
    }
    for node in [2, 5, 8] {
        cluster.drain(node);
        cluster.converge();
        assert!(!cluster.placement().is_holder(NodeId(node)));
    }
}

#[test]
fn a_group_shrinks_only_when_a_member_is_removed() {
    let mut cluster = Cluster::balanced("...");
    cluster.silence(2, REPLACE_AFTER_MS);
    assert_eq!(cluster.converge(), []);
    assert_eq!(cluster.plan().blocked[0].1, Obstacle::NoDestination);
    cluster.drain(1);
    assert_eq!(cluster.converge(), []);
    assert_eq!(cluster.plan().blocked[0].1, Obstacle::NoMajority);
    cluster.silence(2, 0);
    cluster.converge();
    assert!(
        cluster
            .placement()
            .groups
            .iter()
            .all(|it| it.target.len() == 2)
    );
}

#[test]
fn a_replacement_takes_over_from_the_lost_member() {
    let mut cluster = Cluster::balanced("abc");
    cluster.silence(2, 2_000);
    cluster.join("c");
    let replacement = cluster.membership.member_mut(NodeId(3)).unwrap();
    (replacement.state, replacement.replaces) = (MemberState::Admitted, Some(NodeId(2)));
    assert_eq!(cluster.converge(), []);
    cluster.membership.member_mut(NodeId(3)).unwrap().state = MemberState::Joining;
    assert_eq!(cluster.converge().len(), 9);
    assert!(!cluster.placement().is_holder(NodeId(2)));
}

#[test]
fn a_repair_chooses_another_node_if_its_destination_dies() {
    let mut cluster = Cluster::balanced("...");
    cluster.silence(0, REPLACE_AFTER_MS);
    cluster.join(".");
    cluster.step();
    cluster.join(".");
    cluster.silence(3, 10_000);
    let plan = cluster.step();
    assert_eq!(plan.moves[0].reason, MoveReason::Cancel);
    cluster.converge();
    assert_eq!([0, 3, 4].map(|it| cluster.shards_of(it).len()), [0, 0, 8]);
}

#[test]
fn a_pause_stops_everything_except_repairs_and_drains() {
    let mut cluster = Cluster::balanced(".......");
    cluster.placement_mut().is_paused = true;
    cluster.join(".");
    assert_eq!(cluster.plan().changes(), []);
    cluster.drain(0);
    cluster.silence(3, REPLACE_AFTER_MS);
    cluster.converge();
    assert_eq!([0, 3].map(|node| cluster.shards_of(node).len()), [0, 0]);
    assert_eq!(cluster.placement().shard_count(), 19);
}

#[test]
fn a_full_disk_is_relieved_and_not_filled_again() {
    let mut cluster = Cluster::balanced("......");
    cluster.observed.shard_bytes = (0..16).map(|it| (ShardId(it), 100 * MIB)).collect();
    cluster.condition(0).disk = Some(DiskUsage {
        used_bytes: 800 * MIB,
        capacity_bytes: 850 * MIB,
    });
    let moves = cluster.converge();
    assert_eq!(moves[0].reason, MoveReason::Disk);
    assert_eq!(cluster.shards_of(0).len(), 7);
}

#[test]
fn a_forecast_lists_the_moves_that_follow() {
    let mut cluster = Cluster::balanced(&"abc".repeat(16));
    cluster.join("ab");
    cluster.drain(2);
    let forecast = forecast(&cluster.membership, &cluster.observed);
    assert_eq!(forecast.moves, cluster.converge());
    assert_eq!(forecast.placement, cluster.membership.placement);
}

#[test]
fn a_manual_move_must_be_safe_and_must_last() {
    let mut cluster = Cluster::balanced("abcabc");
    let group = GroupId::for_shard(cluster.shards_of(0)[0]);
    let attempt = |cluster: &Cluster, to| {
        manual_move(
            &cluster.membership,
            &cluster.observed,
            group,
            NodeId(0),
            NodeId(to),
        )
    };
    let voters = &cluster.placement().group(group).unwrap().target;
    let other_zone = if voters.contains(&NodeId(1)) { 4 } else { 1 };
    assert_eq!(
        attempt(&cluster, other_zone),
        Err(MoveRejection::Zone(group))
    );
    assert_eq!(attempt(&cluster, 3), Err(MoveRejection::Unbalances));
    cluster.placement_mut().is_paused = true;
    let change = attempt(&cluster, 3).unwrap();
    change.change(&mut cluster.membership, 8).unwrap();
    assert_eq!(attempt(&cluster, 3), Err(MoveRejection::IsMoving(group)));
    assert_eq!(cluster.converge(), []);
}
