use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::{Cost, Fitness, Frontier, NodeReport, Standing};
use squorum_meta::{
    ClusterMembership, Member, MemberState, Placement, ReplicationFactor, StopPermit,
};
use squorum_proto::cluster as proto;
use squorum_types::{GroupId, NodeId, TimeLimits, Timestamp};

use super::decide::Evidence;
use super::{Shortcoming, StopAnswer};

const SHARD: GroupId = GroupId(1);

/// A healthy cluster with one shard, in which node 1 asks to stop.
struct Cluster {
    membership: ClusterMembership,
    reports: BTreeMap<NodeId, NodeReport>,
}

fn ids(nodes: impl IntoIterator<Item = u64>) -> BTreeSet<NodeId> {
    nodes.into_iter().map(NodeId).collect()
}

impl Cluster {
    fn new(count: u64) -> Cluster {
        let group = |group| proto::GroupReport {
            group,
            applied_index: 40,
            ..Default::default()
        };
        let report = |node: NodeId| proto::NodeReport {
            node: node.0,
            groups: vec![group(0), group(1)],
            has_started: true,
            reachable_members: (1..=count).collect(),
            fitness: Some(proto::Fitness::default()),
            ..Default::default()
        };
        let nodes = ids(1..=count);
        let members = nodes.iter().map(|it| Member::active(*it, String::new()));
        Cluster {
            membership: ClusterMembership {
                members: members.collect(),
                placement: Placement::everywhere(ReplicationFactor::Five, &nodes, 1),
                ..ClusterMembership::default()
            },
            reports: nodes.iter().map(|it| (*it, report(*it).into())).collect(),
        }
    }

    fn change(mut self, node: u64, change: impl FnOnce(&mut NodeReport)) -> Cluster {
        self.reports.entry(NodeId(node)).and_modify(change);
        self
    }

    fn without(mut self, node: u64) -> Cluster {
        self.reports.remove(&NodeId(node));
        for report in self.reports.values_mut() {
            report.reachable_members.remove(&NodeId(node));
        }
        self
    }

    fn answer(self) -> StopAnswer {
        let frontier = Frontier::of(self.reports.values().flat_map(|it| &it.groups));
        let reports = self.reports.into_iter();
        let evidence = Evidence {
            membership: &self.membership,
            reports: &reports.map(|(node, it)| (node, Arc::new(it))).collect(),
            frontier: &frontier,
            limits: TimeLimits::DEFAULT,
            expects_fitness: true,
        };
        evidence.decide(NodeId(1))
    }
}

fn wait(group: GroupId, member: u64, reason: Shortcoming) -> StopAnswer {
    StopAnswer::Wait {
        group,
        member: NodeId(member),
        reason,
    }
}

#[test]
fn a_member_may_stop_while_a_majority_remains() {
    assert_eq!(Cluster::new(3).answer(), StopAnswer::Safe);
    assert_eq!(Cluster::new(5).without(2).answer(), StopAnswer::Safe);
    let answer = Cluster::new(3).without(2).answer();
    assert_eq!(answer, wait(GroupId::META, 2, Shortcoming::Down));
}

#[test]
fn nothing_waits_for_a_group_that_is_too_small_or_already_unavailable() {
    let too_few = StopAnswer::TooFewVoters(GroupId::META);
    assert_eq!(Cluster::new(1).answer(), too_few);
    assert_eq!(Cluster::new(2).answer(), too_few);
    let answer = Cluster::new(3).without(2).without(3).answer();
    assert_eq!(answer, StopAnswer::NoMajority(GroupId::META));
}

#[test]
fn a_voter_that_is_behind_by_a_single_entry_does_not_count() {
    let cluster = Cluster::new(3).change(3, |it| it.groups[1].applied_index -= 1);
    assert_eq!(cluster.answer(), wait(SHARD, 3, Shortcoming::Behind));
}

#[test]
fn a_voter_that_is_starting_or_slow_does_not_count() {
    let starting = Cluster::new(3).change(3, |it| it.fitness = None);
    assert_eq!(
        starting.answer(),
        wait(GroupId::META, 3, Shortcoming::Starting)
    );
    let distant = |ms| {
        let fitness = Fitness {
            cost: Cost {
                round_trip: Duration::from_millis(ms),
                ..Cost::default()
            },
            standing: Standing::Slow,
            ..Fitness::default()
        };
        Cluster::new(3).change(3, |it| it.fitness = Some(fitness))
    };
    assert_eq!(distant(80).answer(), StopAnswer::Safe);
    assert_eq!(
        distant(190).answer(),
        wait(GroupId::META, 3, Shortcoming::Slow)
    );
}

#[test]
fn a_voter_that_holds_a_permit_or_is_leaving_does_not_count() {
    let mut cluster = Cluster::new(3);
    cluster.membership.members[1].stop_permit = Some(StopPermit {
        boot_count: 1,
        expires_at: Timestamp(0),
    });
    assert_eq!(
        cluster.answer(),
        wait(GroupId::META, 2, Shortcoming::HoldsPermit)
    );
    let mut cluster = Cluster::new(4);
    cluster.membership.members[3].state = MemberState::Leaving;
    cluster.membership.placement = Placement::everywhere(ReplicationFactor::Five, &ids(1..=3), 1);
    for report in cluster.reports.values_mut() {
        report.groups[1].membership.voters = ids(1..=4);
    }
    assert_eq!(cluster.answer(), wait(SHARD, 4, Shortcoming::Leaving));
}

#[test]
fn the_only_member_that_connects_the_others_may_not_stop() {
    let cluster = Cluster::new(3).change(2, |it| it.reachable_members = ids([1, 2]));
    let cut = Shortcoming::CutFrom(NodeId(3));
    assert_eq!(cluster.answer(), wait(GroupId::META, 2, cut));
}

#[test]
fn a_member_behind_a_cut_link_is_not_taken_for_dead() {
    let mut cluster = Cluster::new(5);
    cluster.reports.retain(|node, _| node.0 <= 2);
    assert_eq!(
        cluster.answer(),
        wait(GroupId::META, 3, Shortcoming::OutOfReach)
    );
}

#[test]
fn a_moving_group_needs_a_majority_of_its_new_voters_too() {
    let mut cluster = Cluster::new(4).change(4, |it| it.groups[1].applied_index = 0);
    let mut placement = Placement::everywhere(ReplicationFactor::Three, &ids(1..=3), 1);
    placement.groups[1].target = ids([1, 2, 4]);
    placement.groups[1].holders = ids(1..=4);
    cluster.membership.placement = placement;
    assert_eq!(cluster.answer(), wait(SHARD, 4, Shortcoming::Behind));
}
