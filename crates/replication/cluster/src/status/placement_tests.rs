//! Tests the status of a cluster with more members than replicas.
#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;
use std::sync::Arc;

use squorum_meta::{ClusterId, ClusterMembership, Placement, ReplicationFactor};
use squorum_types::{GroupMembership, NodeId};

use super::tests::report;
use super::*;
use crate::testing::placed;
use crate::{ClusterRecord, GroupReport, ObservedMember, Stage};

/// Returns nine members in the zones a, b and c, with three shards that share no node.
fn nine_nodes() -> ClusterMembership {
    let mut membership = placed(9, &[&[1, 2, 3, 4, 5], &[1, 2, 3], &[4, 5, 6], &[7, 8, 9]]);
    set_zones(&mut membership, "abcabcabc");
    membership
}

fn set_zones(membership: &mut ClusterMembership, zones: &str) {
    let members = membership.members.iter_mut().zip(zones.chars());
    members.for_each(|(member, zone)| member.zone = zone.to_string());
}

fn placement(membership: &mut ClusterMembership) -> &mut Placement {
    &mut membership.placement
}

/// Returns a member that reports the lowest running voter of each of its groups as the leader.
fn observed(membership: &ClusterMembership, node: NodeId, down: &[u64]) -> ObservedMember {
    let mut report = report(node.0);
    let groups = membership.placement.iter();
    let groups = groups.filter(|(group, _)| membership.holds(node, *group));
    let groups = groups.map(|(group, placed)| GroupReport {
        group,
        leader: placed
            .replicas
            .iter()
            .copied()
            .find(|it| !down.contains(&it.0)),
        membership: GroupMembership {
            voters: placed.replicas.clone(),
            ..GroupMembership::default()
        },
        ..report.groups[0].clone()
    });
    report.groups = groups.collect();
    report
        .zone
        .clone_from(&membership.member(node).unwrap().zone);
    ObservedMember {
        frontier: None,
        node,
        is_alive: !down.contains(&node.0),
        last_seen: None,
        report: Some(Arc::new(report)),
        clock_offset: None,
    }
}

fn status(membership: &ClusterMembership, down: &[u64]) -> ClusterStatus {
    let nodes = membership.members.iter().map(|member| member.node);
    let members = Vec::from_iter(nodes.map(|node| observed(membership, node, down)));
    let record = ClusterRecord {
        limits: Default::default(),
        cluster_id: ClusterId([1; 16]),
        members: Vec::new(),
        shard_count: 1,
        bootstrap_node: NodeId(1),
        stage: Stage::Started,
        membership_version: 0,
        feature_level: 2,
        placement: Placement::default(),
    };
    cluster_status(&StatusInput {
        record: &record,
        membership,
        waiting: &[],
        this_node: NodeId(1),
        other_seeds: &[],
        members: &members,
        addresses: &BTreeMap::new(),
        names: &NodeNames::new(&members, membership),
        feature_levels: FeatureLevels {
            supported: 2,
            meta: 2,
            lowest: 2,
        },
    })
}

fn codes(status: &ClusterStatus) -> Vec<&str> {
    let mut codes = Vec::from_iter(status.findings.iter().map(|it| it.code.as_str()));
    codes.dedup();
    codes
}

#[test]
fn a_shard_lists_only_its_own_replicas() {
    let status = status(&nine_nodes(), &[]);
    assert_eq!(
        (status.health, codes(&status)),
        (ClusterHealth::Healthy, vec![])
    );
    let replicas = status.groups.iter().map(|group| group.replicas.len());
    assert!(replicas.eq([9, 3, 3, 3]));
    let json = serde_json::to_value(&status).unwrap();
    assert_eq!(json["nodes"][8]["zone"], "c");
    assert_eq!(json["nodes"][8]["replica_count"], 1);
    assert_eq!(json["groups"][3]["condition"], "healthy");
    assert_eq!(json["placement"]["shard_count"], 3);
}

#[test]
fn a_lost_zone_leaves_every_shard_under_replicated() {
    let status = status(&nine_nodes(), &[2, 5, 8]);
    assert_eq!(status.health, ClusterHealth::Degraded);
    assert_eq!(
        codes(&status),
        ["node-unreachable", "shard-under-replicated"]
    );
    assert!(
        status.findings[0]
            .why
            .ends_with("cannot tolerate another failure.")
    );
    let what = "3 shards (shard-0, shard-1, shard-2) are under-replicated";
    assert_eq!(status.findings[3].what, what);
}

#[test]
fn a_shard_without_a_majority_does_not_make_the_cluster_unavailable() {
    let status = status(&nine_nodes(), &[8, 9]);
    assert_eq!(status.health, ClusterHealth::Degraded);
    assert_eq!(codes(&status), ["shard-unavailable", "node-unreachable"]);
    assert_eq!(status.findings[0].what, "shard-2 has no majority");
    assert!(
        status.findings[0]
            .next_step
            .contains("`squorum shard recover`")
    );
    assert!(
        status
            .findings
            .iter()
            .all(|it| !it.next_step.contains("node replace"))
    );
    assert_eq!(status.groups[3].leader, None);
    assert_eq!(status.placement.unwrap().unavailable_shards, 1);
}

#[test]
fn the_metadata_voters_decide_whether_the_cluster_is_available() {
    assert_eq!(
        status(&nine_nodes(), &[3, 4, 5]).health,
        ClusterHealth::NoQuorum
    );
    let status = status(&nine_nodes(), &[4, 5, 6, 7, 8, 9]);
    assert_eq!(status.health, ClusterHealth::Degraded);
    assert_eq!(status.findings[1].what, "6 nodes are unreachable");
    assert_eq!(status.findings.len(), 2);
}

#[test]
fn moves_pauses_and_new_shards_are_not_problems() {
    let mut membership = nine_nodes();
    let placement = placement(&mut membership);
    placement.is_paused = true;
    placement.groups[1].move_to([1, 2, 9].map(NodeId).into(), None);
    placement.groups[3].is_open = false;
    let status = status(&membership, &[]);
    assert_eq!(status.health, ClusterHealth::Healthy);
    assert_eq!(codes(&status), ["rebalancing-paused", "replicas-moving"]);
    assert_eq!(status.groups[1].moving_to.as_ref().map(Vec::len), Some(3));
    assert_eq!(status.groups[3].condition, Some(GroupCondition::Starting));
}

#[test]
fn zones_are_checked_against_the_rule() {
    let with_zones = |zones| {
        let mut membership = nine_nodes();
        set_zones(&mut membership, zones);
        let status = status(&membership, &[]);
        (status.health, codes(&status).join(" "))
    };
    let (healthy, degraded) = (ClusterHealth::Healthy, ClusterHealth::Degraded);
    assert_eq!(
        with_zones("abcabcaac"),
        (degraded, "zone-rule-violated".into())
    );
    assert_eq!(
        with_zones("ababababa"),
        (healthy, "zones-insufficient".into())
    );
    let uneven = "zone-rule-violated zones-insufficient";
    assert_eq!(with_zones("abcaaaaaa"), (degraded, uneven.into()));
}

#[test]
fn a_cluster_that_is_smaller_than_its_replication_factor_is_healthy() {
    let mut membership = placed(3, &[&[1, 2, 3], &[1, 2, 3]]);
    placement(&mut membership).replication_factor = Some(ReplicationFactor::Five);
    let status = status(&membership, &[]);
    assert_eq!(status.health, ClusterHealth::Healthy);
    assert_eq!(status.findings, []);
}
