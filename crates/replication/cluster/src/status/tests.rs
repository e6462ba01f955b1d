#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use serde_json::json;
use squorum_meta::{ClusterId, ClusterMembership, MemberState};
use squorum_proto::push::{DropReport, JobReport, PushReport};
use squorum_types::{GroupId, GroupMembership, NodeId};

use super::*;
use crate::report::NodeReport;
use crate::testing::{membership_of, report_of};
use crate::view::ClockOffset;
use crate::{
    ClusterRecord, DigestAt, DiskSpace, GroupReport, JoiningNode, ObservedMember, RejectedPeer,
    Seed, SeedState, Stage,
};

const GIB: u64 = 1 << 30;

/// A healthy cluster with three nodes and two groups. Node 1 leads the metadata group, and node 2
/// leads the shard.
struct Scenario {
    record: ClusterRecord,
    membership: ClusterMembership,
    waiting: Vec<JoiningNode>,
    members: Vec<ObservedMember>,
    other_seeds: Vec<Seed>,
    meta_level: u32,
}

impl Scenario {
    fn new() -> Scenario {
        let membership = membership_of(1..=3);
        let record = ClusterRecord {
            limits: Default::default(),
            cluster_id: ClusterId([1; 16]),
            members: membership.members.clone(),
            shard_count: 1,
            bootstrap_node: NodeId(1),
            stage: Stage::Started,
            membership_version: membership.version,
            feature_level: 1,
            placement: crate::testing::derived(1..=3, 1),
        };
        let members = [1, 2, 3].map(|node| ObservedMember {
            frontier: None,
            node: NodeId(node),
            is_alive: true,
            last_seen: Some(Duration::from_millis(100)),
            report: Some(Arc::new(report(node))),
            clock_offset: (node != 1).then_some(ClockOffset {
                offset_ms: node as i64,
                uncertainty_ms: 2,
            }),
        });
        Scenario {
            record,
            membership,
            waiting: Vec::new(),
            members: members.to_vec(),
            other_seeds: ["b:1", "c:1"]
                .map(|address| Seed {
                    address: address.to_owned(),
                    state: SeedState::Unknown,
                })
                .into(),
            meta_level: 2,
        }
    }

    fn member(&mut self, node: u64) -> &mut ObservedMember {
        &mut self.members[node as usize - 1]
    }

    fn change(&mut self, node: u64, change: impl FnOnce(&mut NodeReport)) {
        let report = self.member(node).report.as_mut().unwrap();
        change(Arc::make_mut(report));
    }

    fn make_unreachable(&mut self, node: u64) {
        let member = self.member(node);
        member.is_alive = false;
        member.last_seen = Some(Duration::from_secs(12));
    }

    fn status(&self) -> ClusterStatus {
        self.evaluate(cluster_status)
    }

    fn evaluate<T>(&self, function: fn(&StatusInput<'_>) -> T) -> T {
        let mut membership = self.membership.clone();
        membership.placement = membership.placement.or_derived(&membership.members, 1);
        function(&StatusInput {
            record: &self.record,
            membership: &membership,
            waiting: &self.waiting,
            this_node: NodeId(1),
            other_seeds: &self.other_seeds,
            members: &self.members,
            names: &NodeNames::new(&self.members, &self.membership),
            addresses: &BTreeMap::from([(NodeId(3), "moved:1".to_owned())]),
            feature_levels: FeatureLevels {
                supported: 2,
                meta: self.meta_level,
                lowest: 1,
            },
        })
    }

    /// Asserts that the cluster has the given health and exactly one finding, and returns that
    /// finding.
    #[track_caller]
    fn finding(&self, health: ClusterHealth) -> Finding {
        let status = self.status();
        assert_eq!(status.health, health, "{status:?}");
        assert_eq!(status.findings.len(), 1, "{:?}", status.findings);
        status.findings[0].clone()
    }
}

pub(super) fn report(node: u64) -> NodeReport {
    let group = |group, leader, applied_index| GroupReport {
        is_stalled: false,
        group: GroupId(group),
        leader: Some(NodeId(leader)),
        term: 3,
        applied_index,
        applied_term: 3,
        last_log_index: applied_index + 1,
        latest_digest: Some(DigestAt {
            index: applied_index,
            digest: 0xab,
        }),
        fixed_digests: vec![DigestAt {
            index: 1024,
            digest: 0xcd,
        }],
        membership: GroupMembership {
            voters: [1, 2, 3].map(NodeId).into(),
            ..GroupMembership::default()
        },
    };
    NodeReport {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        groups: vec![group(0, 1, 7), group(1, 2, 2000 + node)],
        disk: Some(DiskSpace {
            free_bytes: 50 * GIB,
            total_bytes: 100 * GIB,
        }),
        feature_level: 2,
        stored_feature_level: 2,
        reachable_members: [NodeId(node)].into(),
        ..report_of(node)
    }
}

#[test]
fn a_healthy_cluster_has_no_findings() {
    let status = Scenario::new().status();
    assert_eq!(
        (status.health, &status.findings[..]),
        (ClusterHealth::Healthy, &[][..])
    );
    let leads: Vec<_> = status.nodes.iter().map(|node| node.leader_count).collect();
    assert_eq!(leads, [1, 1, 0]);
    let offsets = status.nodes.iter().map(|node| node.clock_offset_ms);
    assert!(offsets.eq([Some(0), Some(2), Some(3)]));
    assert_eq!(status.nodes[2].address, "moved:1");
    let shard = &status.groups[1];
    assert_eq!((shard.name.as_str(), shard.term), ("shard-0", 3));
    assert_eq!(shard.leader.as_deref(), Some("0000000000000002"));
    let lags = shard.replicas.iter().map(|replica| replica.lag_entries);
    assert!(lags.eq([Some(3), Some(2), Some(1)]));
}

/// Scripts depend on these field names and values.
#[test]
fn json_names_and_values_are_stable() {
    let mut scenario = Scenario::new();
    scenario.make_unreachable(3);
    let json = serde_json::to_value(scenario.status()).unwrap();
    assert_eq!(json["cluster_id"], "01010101010101010101010101010101");
    assert_eq!(json["this_node"], "0000000000000001");
    assert_eq!(json["health"], "degraded");
    assert_eq!(json["nodes"][2]["id"], "0000000000000003");
    assert_eq!(json["nodes"][2]["state"], "unreachable");
    assert_eq!(json["nodes"][0]["state"], "alive");
    assert_eq!(json["groups"][0]["name"], "meta");
    assert_eq!(
        json["groups"][1]["replicas"][0]["digest"],
        "00000000000000ab"
    );
    assert_eq!(json["groups"][1]["replicas"][0]["digest_index"], 2001);
    assert_eq!(json["findings"][0]["severity"], "warning");
    assert_eq!(json["findings"][0]["code"], "node-unreachable");
}

#[test]
fn an_unknown_finding_code_is_preserved() {
    let json = json!({
        "code": "from-a-newer-version", "severity": "info", "what": "a", "why": "b", "next_step": "c"
    });
    let finding: Finding = serde_json::from_value(json.clone()).unwrap();
    assert_eq!(finding.kind(), None);
    assert_eq!(serde_json::to_value(finding).unwrap(), json);
}

#[test]
fn findings_use_a_name_only_if_it_works_in_a_command() {
    const ID: &str = "0000000000000003";
    for (name, label) in [
        ("node3", "node3"),
        ("", ID),
        ("shared", ID),
        ("-x", ID),
        ("a b", ID),
        ("00000000000000ff", ID),
    ] {
        let mut scenario = Scenario::new();
        scenario.change(2, |report| report.name = "shared".to_owned());
        scenario.change(3, |report| report.name = name.to_owned());
        scenario.make_unreachable(3);
        let finding = scenario.finding(ClusterHealth::Degraded);
        assert_eq!(
            finding.what,
            format!("node {label} at moved:1 is unreachable")
        );
        let command = format!("`squorum node replace {label}`");
        assert!(finding.next_step.contains(&command), "{finding:?}");
        let names = NodeNames::new(&scenario.members, &scenario.membership);
        assert_eq!(
            names.replace_ids(&format!("node {ID}")),
            format!("node {label}")
        );
    }
}

#[test]
fn one_unreachable_node_of_three_is_a_warning() {
    let mut scenario = Scenario::new();
    scenario.make_unreachable(3);
    let finding = scenario.finding(ClusterHealth::Degraded);
    assert_eq!(finding.severity, Severity::Warning);
    assert!(finding.what.contains("0000000000000003 at moved:1"));
    assert!(finding.why.contains("12 s") && finding.why.contains("cannot tolerate another"));
}

#[test]
fn the_advice_for_an_unreachable_node_depends_on_its_version_and_its_state() {
    let mut scenario = Scenario::new();
    scenario.make_unreachable(3);
    scenario.change(3, |report| report.feature_level = 1);
    let advice = |scenario: &Scenario| scenario.status().findings.remove(0).next_step;
    assert!(advice(&scenario).contains("too old for this cluster"));
    scenario.membership.members[2].state = MemberState::Joining;
    assert!(advice(&scenario).contains("squorum node remove 0000000000000003"));
}

#[test]
fn an_unreachable_leader_is_not_shown_as_leader() {
    let mut scenario = Scenario::new();
    scenario.make_unreachable(2);
    let status = scenario.status();
    assert_eq!(status.health, ClusterHealth::Degraded);
    assert_eq!(status.groups[1].leader, None);
    assert!(status.findings[0].what.contains("shard-0 has no leader"));
    // The remaining nodes elect a new leader, and the report with the higher term takes precedence.
    scenario.change(3, |report| {
        report.groups[1].term = 4;
        report.groups[1].leader = Some(NodeId(3));
    });
    let status = scenario.status();
    assert_eq!(status.groups[1].leader.as_deref(), Some("0000000000000003"));
    assert_eq!(status.groups[1].term, 4);
    assert_eq!(status.findings.len(), 1);
}

#[test]
fn without_a_majority_all_findings_are_critical() {
    let mut scenario = Scenario::new();
    scenario.make_unreachable(2);
    scenario.make_unreachable(3);
    scenario.member(3).last_seen = None;
    let status = scenario.status();
    assert_eq!(status.health, ClusterHealth::NoQuorum);
    let all = status.findings.iter();
    assert!(
        all.clone()
            .all(|finding| finding.severity == Severity::Critical)
    );
    let advice = &status.findings[0].next_step;
    assert!(all.clone().all(|finding| finding.next_step == *advice));
    let summaries: Vec<_> = all.map(|finding| finding.what.as_str()).collect();
    assert!(
        summaries.contains(&"this node cannot reach a majority of the cluster"),
        "{summaries:?}"
    );
    assert!(
        status.findings[1]
            .why
            .contains("not responded since this node started")
    );
}

/// A cluster in which no group has a leader is unavailable even if all members are reachable.
#[test]
fn a_cluster_without_any_leader_is_unavailable() {
    let mut scenario = Scenario::new();
    for node in 1..=3 {
        scenario.change(node, |report| {
            report.groups.iter_mut().for_each(|g| g.leader = None)
        });
    }
    let finding = scenario.finding(ClusterHealth::NoQuorum);
    assert_eq!(finding.what, "Raft groups meta, shard-0 have no leader");
}

#[test]
fn a_replica_that_has_not_reached_the_earlier_progress_is_a_finding() {
    let mut scenario = Scenario::new();
    scenario.change(2, |report| report.groups[1].last_log_index = 70_000);
    assert_eq!(scenario.status().health, ClusterHealth::Healthy);
    let ahead = crate::Frontier::of([&report(3).groups[1]]);
    scenario.member(3).frontier = Some(Arc::new(ahead));
    assert_eq!(scenario.status().health, ClusterHealth::Healthy);
    scenario.change(3, |report| report.groups[1].applied_index -= 1);
    let finding = scenario.finding(ClusterHealth::Degraded);
    assert_eq!(finding.what, "node 0000000000000003 is behind in shard-0");
    assert_eq!(
        scenario.status().groups[1].replicas[2].is_current,
        Some(false)
    );
    // The lag of an unreachable node is not reported separately.
    scenario.make_unreachable(3);
    assert!(
        scenario
            .finding(ClusterHealth::Degraded)
            .what
            .contains("unreachable")
    );
}

#[test]
fn clocks_are_compared_with_the_median() {
    let mut scenario = Scenario::new();
    let offset = |offset_ms, uncertainty_ms| {
        Some(ClockOffset {
            offset_ms,
            uncertainty_ms,
        })
    };
    scenario.member(3).clock_offset = offset(-1_400, 500);
    assert_eq!(scenario.status().health, ClusterHealth::Healthy);
    scenario.member(3).clock_offset = offset(-1_400, 5);
    let finding = scenario.finding(ClusterHealth::Degraded);
    assert!(
        finding.what.contains("0000000000000003 is 1400 ms behind"),
        "{}",
        finding.what
    );
    // In this case, the local clock is the wrong one.
    scenario.member(2).clock_offset = offset(60_000, 5);
    scenario.member(3).clock_offset = offset(60_010, 5);
    let finding = scenario.finding(ClusterHealth::Degraded);
    assert!(
        finding.what.contains("0000000000000001 is 60000 ms behind"),
        "{}",
        finding.what
    );
}

#[test]
fn a_state_write_failure_on_a_peer_is_reported() {
    let mut scenario = Scenario::new();
    scenario.change(2, |report| {
        report.state_failure = Some("it is broken".to_owned())
    });
    let finding = scenario.finding(ClusterHealth::Degraded);
    let what = "node 0000000000000002 cannot write its state to disk";
    let why = "The state store reported an error: it is broken.";
    assert_eq!((&*finding.what, &*finding.why), (what, why));
}

#[test]
fn disk_thresholds_are_both_relative_and_absolute() {
    for (free_bytes, total_bytes, severity) in [
        (11 * GIB, 100 * GIB, None),
        (9 * GIB, 100 * GIB, Some(Severity::Warning)),
        (2 * GIB, 100 * GIB, Some(Severity::Critical)),
        (20 * GIB, 1000 * GIB, None),
        (GIB / 16, GIB / 8, None),
        (GIB / 1000, GIB / 8, Some(Severity::Critical)),
        (0, 0, None),
    ] {
        let mut scenario = Scenario::new();
        scenario.change(2, |report| {
            report.disk = Some(DiskSpace {
                free_bytes,
                total_bytes,
            });
        });
        let found = scenario
            .status()
            .findings
            .first()
            .map(|finding| finding.severity);
        assert_eq!(found, severity, "{free_bytes} of {total_bytes}");
    }
}

#[test]
fn replicas_that_differ_are_critical() {
    let mut scenario = Scenario::new();
    scenario.change(3, |report| report.groups[1].fixed_digests[0].digest = 0xce);
    let finding = scenario.finding(ClusterHealth::Degraded);
    assert_eq!(finding.severity, Severity::Critical);
    assert!(
        finding
            .what
            .contains("shard-0 on nodes 0000000000000001 and 0000000000000003")
    );
    // Digests at different indexes are not comparable.
    scenario.change(3, |report| report.groups[1].fixed_digests[0].index = 2048);
    assert_eq!(scenario.status().health, ClusterHealth::Healthy);
}

#[test]
fn mixed_versions_do_not_degrade_the_cluster() {
    let mut scenario = Scenario::new();
    scenario.change(3, |report| report.version = "99.0.0".to_owned());
    let finding = scenario.finding(ClusterHealth::Healthy);
    assert_eq!(finding.severity, Severity::Info);
    assert!(finding.why.contains("99.0.0 runs on 0000000000000003"));
}

#[test]
fn an_upgrade_can_be_finished_when_all_nodes_have_the_new_version() {
    let mut scenario = Scenario::new();
    scenario.meta_level = 1;
    let finding = scenario.finding(ClusterHealth::Healthy);
    assert!(finding.next_step.contains("squorum upgrade finish"));
    scenario.change(3, |report| report.feature_level = 1);
    let finding = scenario.finding(ClusterHealth::Healthy);
    assert_eq!(finding.what, "node 0000000000000003 runs an older version");
    scenario.meta_level = 2;
    assert_eq!(scenario.status().findings, []);
}

#[test]
fn a_joining_node_must_support_the_feature_level() {
    let mut scenario = Scenario::new();
    scenario.waiting = vec![JoiningNode {
        name: String::new(),
        node: NodeId(9),
        address: "node9:9326".to_owned(),
        replaces: None,
        feature_level: 1,
    }];
    let finding = scenario.finding(ClusterHealth::Healthy);
    assert!(
        finding
            .next_step
            .contains("requires feature level 2, but the node supports only level 1")
    );
}

#[test]
fn a_joining_node_is_suggested_as_a_replacement() {
    let mut scenario = Scenario::new();
    let candidate = |address: &str| JoiningNode {
        name: "node9".to_owned(),
        node: NodeId(9),
        address: address.to_owned(),
        replaces: None,
        feature_level: 2,
    };
    scenario.waiting = vec![candidate("node2:9326")];
    let replace = "squorum node replace 0000000000000002";
    let finding = scenario.finding(ClusterHealth::Healthy);
    assert!(finding.next_step.contains(replace), "{finding:?}");
    scenario.waiting = vec![candidate("elsewhere:9326")];
    let finding = scenario.finding(ClusterHealth::Healthy);
    assert!(!finding.next_step.contains("replace"), "{finding:?}");
    assert!(finding.what.contains("0009 (node9) at elsewhere:9326"));
    scenario.make_unreachable(3);
    let findings = scenario.status().findings;
    assert_eq!(findings.len(), 2);
    let replace = "squorum node replace 0000000000000003";
    assert!(findings.iter().all(|f| f.next_step.contains(replace)));
}

#[test]
fn a_rejected_copy_is_reported_once() {
    let mut scenario = Scenario::new();
    for node in [1, 3] {
        scenario.change(node, |report| {
            report.rejected = vec![RejectedPeer {
                has_history_conflict: false,
                node: NodeId(2),
                address: "copy:9326".to_owned(),
                reason: "it is a copy".to_owned(),
            }];
        });
    }
    let finding = scenario.finding(ClusterHealth::Healthy);
    assert!(
        finding
            .what
            .contains("copy:9326 was rejected as a copy of node 0000000000000002")
    );
    assert!(finding.next_step.contains("Stop the node at copy:9326"));
}

#[test]
fn a_joining_member_is_informational_and_not_counted() {
    let mut scenario = Scenario::new();
    scenario.membership.members[2].state = MemberState::Joining;
    scenario.membership.members[2].replaces = Some(NodeId(7));
    let status = scenario.status();
    assert_eq!(status.health, ClusterHealth::Healthy);
    let kinds = Vec::from_iter(status.findings.iter().filter_map(Finding::kind));
    assert_eq!(
        kinds,
        [FindingKind::NodeJoining, FindingKind::ReplicasMoving]
    );
    let finding = &status.findings[0];
    assert!(finding.what.contains("is replacing node 0000000000000007"));
    assert!(finding.why.contains("stores 1 shard"));
    let joins = &scenario.status().nodes[2];
    assert_eq!(joins.membership, MembershipStatus::Joining);
    // The joining member does not count, so losing one of the two active members leaves the cluster
    // without a majority.
    scenario.make_unreachable(2);
    assert_eq!(scenario.status().health, ClusterHealth::NoQuorum);
}

#[test]
fn a_node_outside_the_membership_is_never_active() {
    let mut scenario = Scenario::new();
    scenario.membership.members.pop();
    let listed = |scenario: &Scenario| scenario.status().nodes[2].membership;
    assert_eq!(listed(&scenario), MembershipStatus::Joining);
    scenario.membership.removed.extend([NodeId(3)]);
    assert_eq!(listed(&scenario), MembershipStatus::Leaving);
}

#[test]
fn a_starting_node_reports_what_it_is_waiting_for() {
    let status = ClusterStatus::waiting(Some("waiting for seed c:9326: refused".to_owned()));
    assert_eq!(status.health, ClusterHealth::NoQuorum);
    assert!(status.findings[0].why.contains("c:9326"));
}

#[test]
fn a_single_node_with_seeds_is_reported() {
    let mut scenario = Scenario::new();
    scenario.members.truncate(1);
    scenario.membership.members.truncate(1);
    scenario.change(1, |report| {
        for group in &mut report.groups {
            group.leader = Some(NodeId(1));
        }
    });
    let finding = scenario.finding(ClusterHealth::Degraded);
    assert!(
        finding.what.contains("the only member of its cluster"),
        "{finding:?}"
    );
    assert!(finding.next_step.contains("b:1, c:1"), "{finding:?}");
    scenario.other_seeds[1].state = SeedState::OtherCluster(ClusterId([2; 16]));
    let finding = scenario.finding(ClusterHealth::Degraded);
    assert_eq!(finding.severity, Severity::Critical);
    assert!(
        finding.why.starts_with("Seed c:1 is in cluster 0202"),
        "{finding:?}"
    );
    scenario.other_seeds.truncate(1);
    scenario.other_seeds[0].state = SeedState::ThisNode;
    assert_eq!(scenario.status().health, ClusterHealth::Healthy);
}

#[test]
fn two_members_are_a_warning_that_does_not_delay_an_upgrade() {
    let mut scenario = Scenario::new();
    scenario.membership.members.pop();
    scenario.members.pop();
    let status = scenario.status();
    assert_eq!(status.health, ClusterHealth::Degraded);
    let kinds = Vec::from_iter(status.findings.iter().filter_map(Finding::kind));
    assert_eq!(kinds, [FindingKind::TwoMembers, FindingKind::TooFewMembers]);
    assert!(scenario.evaluate(is_stable));
}

#[test]
fn without_a_majority_no_advice_needs_one_or_discards_data() {
    let mut scenario = Scenario::new();
    scenario.meta_level = 1;
    scenario.waiting = vec![JoiningNode {
        name: String::new(),
        node: NodeId(9),
        address: "node2:9326".to_owned(),
        replaces: None,
        feature_level: 2,
    }];
    scenario.change(1, |report| {
        report.state_failure = Some("it is broken".to_owned());
        report.disk = Some(DiskSpace {
            free_bytes: 0,
            total_bytes: GIB,
        });
        report.rejected = vec![RejectedPeer {
            has_history_conflict: false,
            node: NodeId(3),
            address: "copy:9326".to_owned(),
            reason: "it is a copy".to_owned(),
        }];
    });
    scenario.make_unreachable(2);
    scenario.make_unreachable(3);
    let findings = scenario.status().findings;
    assert_eq!(findings.len(), 8, "{findings:?}");
    for Finding { next_step, .. } in findings {
        for advice in ["squorum node", "squorum upgrade", "empty", "delete"] {
            assert!(!next_step.contains(advice), "{next_step}");
        }
    }
}

#[test]
fn a_member_that_never_responded_has_its_stored_name() {
    let mut scenario = Scenario::new();
    scenario.make_unreachable(3);
    scenario.member(3).report = None;
    scenario.membership.members[2].name = "node3".to_owned();
    assert_eq!(scenario.status().nodes[2].name.as_deref(), Some("node3"));
}

#[test]
fn failing_and_idle_jobs_are_reported_without_degrading_the_cluster() {
    for (function, idle_reason, kind) in [
        ("resize", "", FindingKind::FunctionFailing),
        ("", "", FindingKind::SubscriptionFailing),
        ("resize", "the queue does not exist", FindingKind::PushIdle),
    ] {
        let job = |number: u32| JobReport {
            id: number.to_string(),
            function: function.to_owned(),
            idle_reason: idle_reason.to_owned(),
            ..JobReport::default()
        };
        let mut scenario = Scenario::new();
        scenario.change(2, |report| {
            report.push.get_or_insert_default().problems = (0..8).map(job).collect();
        });
        assert_eq!(scenario.finding(ClusterHealth::Healthy).kind(), Some(kind));
    }
}

#[test]
fn schedule_groups_have_their_own_findings_and_do_not_degrade_the_cluster() {
    let group = "arn:aws:scheduler:us-east-1:000000000000:schedule-group/nightly";
    let with_job = |idle_reason: &str| PushReport {
        problems: vec![JobReport {
            id: group.to_owned(),
            idle_reason: idle_reason.to_owned(),
            ..JobReport::default()
        }],
        ..PushReport::default()
    };
    let with_drops = PushReport {
        drops: vec![DropReport {
            subscription: group.to_owned(),
            count: 2,
            ..DropReport::default()
        }],
        ..PushReport::default()
    };
    for (push, kind) in [
        (with_job(""), FindingKind::SchedulesFailing),
        (with_job("the clock jumped"), FindingKind::SchedulesWaiting),
        (with_drops, FindingKind::ScheduleRunsLost),
    ] {
        let mut scenario = Scenario::new();
        scenario.change(2, |report| report.push = Some(push.clone()));
        let finding = scenario.finding(ClusterHealth::Healthy);
        assert_eq!(finding.kind(), Some(kind));
        assert!(finding.why.contains(&format!("schedule group {group}")));
    }
}

#[test]
fn push_settings_are_compared_only_between_nodes_that_report_them() {
    let mut scenario = Scenario::new();
    scenario.change(1, |report| {
        report.push.get_or_insert_default().settings_digest = 7
    });
    assert_eq!(scenario.status().findings, []);
    scenario.change(2, |report| report.push = Some(PushReport::default()));
    let finding = scenario.finding(ClusterHealth::Healthy);
    assert_eq!(finding.kind(), Some(FindingKind::PushSettingsDiffer));
}

fn fitness(round_trip_ms: u64, standing: Standing) -> Option<crate::Fitness> {
    let round_trip = Duration::from_millis(round_trip_ms);
    Some(crate::Fitness {
        cost: crate::Cost {
            round_trip,
            ..crate::Cost::default()
        },
        distance: round_trip,
        standing,
        ..crate::Fitness::default()
    })
}

#[test]
fn a_stalled_group_has_no_leader() {
    let mut scenario = Scenario::new();
    scenario.change(2, |report| report.groups[1].is_stalled = true);
    let finding = scenario.finding(ClusterHealth::Degraded);
    assert_eq!(finding.what, "Raft group shard-0 is stalled");
    let group = &scenario.status().groups[1];
    assert_eq!((&group.leader, group.is_stalled), (&None, true));
}

#[test]
fn a_distant_node_degrades_the_status_only_beyond_the_allowed_round_trip() {
    let mut scenario = Scenario::new();
    scenario.change(3, |report| report.fitness = fitness(90, Standing::Slow));
    assert_eq!(
        scenario.finding(ClusterHealth::Healthy).severity,
        Severity::Info
    );
    scenario.change(3, |report| report.fitness = fitness(190, Standing::Slow));
    assert_eq!(
        scenario.finding(ClusterHealth::Degraded).what,
        "node 0000000000000003 is slow: its round trip to a majority takes 190 ms"
    );
}

#[test]
fn a_long_round_trip_of_most_nodes_is_reported_with_the_limit() {
    let mut scenario = Scenario::new();
    for node in 1..=3 {
        scenario.change(node, |report| {
            report.fitness = fitness(220, Standing::Eligible)
        });
    }
    assert_eq!(
        scenario.finding(ClusterHealth::Degraded).what,
        "the round trip to a majority takes 220 ms, but --max-round-trip-ms is 100"
    );
}

#[test]
fn a_member_behind_a_cut_link_is_not_reported_as_down() {
    for (reporter, is_own_link) in [(1, true), (2, false)] {
        let mut scenario = Scenario::new();
        scenario.change(reporter, |report| {
            report.fitness = fitness(1, Standing::BadlyConnected);
            report.fitness.as_mut().unwrap().cut_members = [NodeId(3)].into();
        });
        if is_own_link {
            scenario.make_unreachable(3);
        }
        let finding = scenario.finding(ClusterHealth::Degraded);
        assert_eq!(finding.kind(), Some(FindingKind::LinkCut));
    }
}

#[test]
fn a_message_that_several_members_lack_is_named_once() {
    let mut scenario = Scenario::new();
    for node in [1, 2] {
        let message = squorum_proto::backup::DamagedMessage {
            queue_arn: "arn:jobs".to_owned(),
            id: "the-id".to_owned(),
            is_lost: node == 2,
            ..Default::default()
        };
        scenario.change(node, |report| {
            let scrub = report.scrub.get_or_insert_default();
            (scrub.damaged_message_count, scrub.damaged_messages) = (1, vec![message]);
        });
    }
    let finding = scenario.finding(ClusterHealth::Degraded);
    assert_eq!(finding.code, "messages-damaged");
    let text = serde_json::to_string(&finding).unwrap();
    assert!(text.contains("1 message is damaged") && text.contains("No replica has"));
    assert_eq!(text.matches("the-id in arn:jobs").count(), 1);
}
