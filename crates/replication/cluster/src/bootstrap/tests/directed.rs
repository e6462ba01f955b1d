use squorum_meta::{ClusterId, Member, MemberState, ReplicationFactor};
use squorum_types::{FEATURE_LEVEL, NodeId};

use super::super::Introduction;
use super::super::decide::{BootstrapStep, SeedReply, addresses_to_poll, decide};
use super::{ADDRESSES, empty};
use crate::{BootstrapError, ClusterRecord, Seeds, Stage};

const NEW: ClusterId = ClusterId([9; 16]);

fn replies<const N: usize>(seeds: [Result<Introduction, &str>; N]) -> Vec<SeedReply> {
    let replies = seeds.into_iter().zip(ADDRESSES);
    let replies = replies.map(|(introduction, address)| SeedReply {
        address: address.to_owned(),
        introduction: introduction.map_err(str::to_owned),
    });
    replies.collect()
}

fn record(nodes: &[u64], stage: Stage) -> ClusterRecord {
    let members = nodes.iter().zip(ADDRESSES);
    let members = members.map(|(node, address)| Member::active(NodeId(*node), address.to_owned()));
    ClusterRecord {
        limits: Default::default(),
        cluster_id: NEW,
        members: members.collect(),
        shard_count: 8,
        bootstrap_node: NodeId(nodes[0]),
        stage,
        membership_version: 0,
        feature_level: FEATURE_LEVEL,
        placement: squorum_meta::Placement {
            replication_factor: Some(ReplicationFactor::Three),
            ..crate::testing::derived(nodes.iter().copied(), 8)
        },
    }
}

fn with_record(node: u64, record: ClusterRecord) -> Introduction {
    let record = Some(record);
    Introduction {
        record,
        ..empty(node, 3)
    }
}

#[track_caller]
fn assert_waits(own: &Introduction, replies: &[SeedReply], expected: &str) {
    match decide(own, replies, NEW).unwrap() {
        BootstrapStep::Wait(reason) => assert!(reason.contains(expected), "{reason}"),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_node_without_seeds_bootstraps_alone() {
    let own = Introduction {
        seeds: Seeds::default(),
        ..empty(5, 0)
    };
    let BootstrapStep::Write(record) = decide(&own, &[], NEW).unwrap() else {
        panic!();
    };
    assert_eq!(record.stage, Stage::Bootstrapped);
    assert!(record.nodes().eq([NodeId(5)]));
}

#[test]
fn the_lowest_id_bootstraps_and_records_each_members_address() {
    let mut second = empty(1, 3);
    second.address = Some("elsewhere:1".to_owned());
    let round = replies([Ok(empty(2, 3)), Ok(second.clone()), Ok(empty(3, 3))]);
    assert_waits(&empty(2, 3), &round, "node 0000000000000001 to bootstrap");
    let BootstrapStep::Write(record) = decide(&second, &round, NEW).unwrap() else {
        panic!();
    };
    assert_eq!(
        (record.cluster_id, record.stage),
        (NEW, Stage::Bootstrapping)
    );
    let members = record.members.iter();
    let members: Vec<_> = members.map(|m| (m.node.0, m.address.as_str())).collect();
    let expected = [(1, "elsewhere:1"), (2, "a:9326"), (3, "c:9326")];
    assert_eq!(members, expected);
}

#[test]
fn a_waiting_node_reports_the_reason() {
    let own = empty(1, 3);
    let all = [Ok(own.clone()), Ok(empty(2, 3)), Ok(empty(3, 3))];
    let mut round = all.clone();
    round[2] = Err("connection refused");
    let expected = "waiting for seed c:9326: connection refused";
    assert_waits(&own, &replies(round), expected);

    let mut round = all.clone();
    round[2] = Ok(empty(2, 3));
    let expected = "seeds b:9326 and c:9326 refer to the same node";
    assert_waits(&own, &replies(round), expected);

    let mut round = all.clone();
    round[1] = Ok(empty(2, 4));
    let expected = "seed b:9326 has a:9326,b:9326,c:9326,d:9326, but this node";
    assert_waits(&own, &replies(round), expected);

    let mut other = empty(2, 3);
    other.shard_count = 16;
    let mut round = all.clone();
    round[1] = Ok(other);
    assert_waits(
        &own,
        &replies(round),
        "16 shards, but this node is configured for 8",
    );

    let mut other = empty(2, 3);
    other.feature_level = 2;
    let mut round = all.clone();
    round[1] = Ok(other);
    assert_waits(
        &own,
        &replies(round),
        "feature level 2, but this node supports 1",
    );

    let mut round = all;
    round[0] = Ok(empty(4, 3));
    assert_waits(&own, &replies(round), "does not include this node");
}

#[test]
fn an_empty_node_requests_to_join_an_existing_cluster() {
    for stage in [Stage::Bootstrapped, Stage::Started] {
        let member = with_record(2, record(&[1, 2, 3], stage));
        let round = replies([
            Err("connection refused"),
            Ok(member),
            Err("connection refused"),
        ]);
        let (address, cluster) = ("b:9326".to_owned(), NEW);
        let wiped = decide(&empty(4, 3), &round, NEW).unwrap();
        let BootstrapStep::Apply { addresses, .. } = wiped else {
            panic!("{wiped:?}");
        };
        assert_eq!(addresses, ["a:9326", "b:9326", "c:9326"]);
        // Simulate a member that has lost all of its data but still has its node ID.
        let id_only = decide(&empty(3, 3), &round, NEW).unwrap_err();
        let node = NodeId(3);
        let expected = BootstrapError::DataLost {
            address,
            cluster,
            node,
        };
        assert_eq!(id_only, expected);
    }
}

#[test]
fn a_join_request_reaches_a_seed_whose_address_is_not_stored() {
    for unknown in 0..3 {
        let mut grown = record(&[1, 2, 3], Stage::Started);
        grown.members[unknown].address.clear();
        let round = replies([1, 2, 3].map(|node| Ok(with_record(node, grown.clone()))));
        let step = decide(&empty(4, 3), &round, NEW).unwrap();
        let BootstrapStep::Apply { addresses, .. } = step else {
            panic!("{step:?}");
        };
        assert_eq!(addresses, ["a:9326", "b:9326", "c:9326"]);
    }
}

/// When seeds return different versions of the cluster record, the node must use the newest one. An
/// older version may still show the node as newly admitted, and the node would then wrongly
/// conclude that it is allowed to copy the record.
#[test]
fn only_a_newly_admitted_node_copies_the_record() {
    let with_state = |state, membership_version| {
        let bootstrapped = record(&[1, 2, 3], Stage::Started);
        let mut members = bootstrapped.members.clone();
        members.push(Member {
            state,
            ..Member::active(NodeId(4), "d:9326".to_owned())
        });
        ClusterRecord {
            members,
            membership_version,
            ..bootstrapped
        }
    };
    let admitted = with_state(MemberState::Admitted, 5);
    let reply = |node, record: &ClusterRecord| Ok(with_record(node, record.clone()));
    let older = record(&[1, 2, 3], Stage::Started);
    let round = replies([reply(1, &older), reply(2, &admitted), Err("timeout")]);
    let decision = decide(&empty(4, 3), &round, NEW).unwrap();
    assert_eq!(
        decision,
        BootstrapStep::Write(admitted.at(Stage::Bootstrapped))
    );
    for state in [
        MemberState::Joining,
        MemberState::Active,
        MemberState::Leaving,
    ] {
        let newer = with_state(state, 6);
        let round = replies([reply(1, &admitted), reply(2, &newer), Err("timeout")]);
        let error = decide(&empty(4, 3), &round, NEW).unwrap_err();
        assert!(matches!(error, BootstrapError::DataLost { .. }));
    }
}

#[test]
fn a_member_that_lost_its_data_prevents_a_new_bootstrap() {
    let lost = |node| Introduction {
        replaces: Some(NodeId(7)),
        ..empty(node, 3)
    };
    let round = replies([Ok(lost(1)), Ok(empty(2, 3)), Ok(empty(3, 3))]);
    assert_waits(&lost(1), &round, "as member 0000000000000007");
    let round = replies([Ok(empty(1, 3)), Ok(lost(2)), Ok(lost(3))]);
    assert_waits(&empty(1, 3), &round, "as member 0000000000000007");
    let bootstrap_node = Ok(with_record(1, record(&[1, 2, 3], Stage::Bootstrapping)));
    let round = replies([bootstrap_node, Ok(lost(2)), Err("timeout")]);
    assert_waits(&lost(2), &round, "as member 0000000000000007");
    // A node that has lost its data must not bootstrap a new cluster even if it is its own only
    // seed.
    let alone = Introduction {
        replaces: Some(NodeId(7)),
        ..empty(1, 1)
    };
    assert_waits(&alone, &replies([Ok(alone.clone())]), "has lost");
    // The node can still join an existing cluster.
    let bootstrapped = Ok(with_record(1, record(&[1, 3, 7], Stage::Started)));
    let round = replies([bootstrapped, Ok(lost(2)), Err("timeout")]);
    let decision = decide(&lost(2), &round, NEW).unwrap();
    assert!(
        matches!(decision, BootstrapStep::Apply { .. }),
        "{decision:?}"
    );
}

#[test]
fn a_member_copies_the_record_only_from_the_bootstrap_node() {
    let bootstrap = record(&[1, 2, 3], Stage::Bootstrapping);
    let holder = Ok(with_record(2, bootstrap.clone()));
    let round = replies([Err("timeout"), holder.clone(), Ok(empty(3, 3))]);
    assert_waits(&empty(3, 3), &round, "waiting for node 0000000000000001");
    let bootstrap_node = Ok(with_record(1, bootstrap.clone()));
    let round = replies([bootstrap_node, holder, Ok(empty(3, 3))]);
    let decision = decide(&empty(3, 3), &round, NEW).unwrap();
    assert_eq!(decision, BootstrapStep::Write(bootstrap));
    assert_waits(&empty(4, 3), &round, "without this node");
}

#[test]
fn the_bootstrap_node_waits_until_every_member_has_the_record() {
    let bootstrap = record(&[1, 2, 3], Stage::Bootstrapping);
    let own = with_record(1, bootstrap.clone());
    let holder = |node| Ok(with_record(node, bootstrap.clone()));
    let round = replies([holder(1), holder(2), Err("no route")]);
    assert_waits(&own, &round, "waiting for seed c:9326: no route");
    let round = replies([holder(1), holder(2), Ok(empty(3, 3))]);
    assert_waits(&own, &round, "c:9326 has not stored the cluster record yet");
    let round = replies([holder(1), holder(2), Ok(empty(4, 3))]);
    assert_waits(&own, &round, "at c:9326 has ID 0000000000000004");
    // A member may respond at a different address than the one in the record.
    let round = replies([holder(1), holder(3), holder(2)]);
    let decision = decide(&own, &round, NEW).unwrap();
    assert_eq!(
        decision,
        BootstrapStep::Write(bootstrap.at(Stage::Bootstrapped))
    );
}

#[test]
fn any_node_can_confirm_that_bootstrap_is_complete() {
    let own = with_record(3, record(&[1, 2, 3], Stage::Bootstrapping));
    let started = with_record(2, record(&[1, 2, 3], Stage::Started));
    let round = replies([Err("timeout"), Ok(started), Ok(own.clone())]);
    let decision = decide(&own, &round, NEW).unwrap();
    let bootstrapped = record(&[1, 2, 3], Stage::Bootstrapped);
    assert_eq!(decision, BootstrapStep::Write(bootstrapped.clone()));
    let done = decide(&with_record(3, bootstrapped.clone()), &[], NEW).unwrap();
    assert_eq!(done, BootstrapStep::Done(bootstrapped));
}

#[test]
fn a_bootstrap_node_that_lost_its_disk_is_reported() {
    let own = with_record(2, record(&[1, 2, 3], Stage::Bootstrapping));
    let round = replies([Ok(empty(1, 3)), Ok(own.clone()), Err("timeout")]);
    assert_waits(&own, &round, "has lost the cluster record");
    let round = replies([Ok(empty(7, 3)), Ok(own.clone()), Err("timeout")]);
    assert_waits(&own, &round, "at a:9326 has ID 0000000000000007");
}

#[test]
fn addresses_in_the_record_are_polled_as_well_as_seeds() {
    let mut own = with_record(1, record(&[1, 2, 3], Stage::Bootstrapping));
    own.seeds = Seeds::new(["b:9326", "x:1"]);
    assert_eq!(
        addresses_to_poll(&own),
        ["a:9326", "b:9326", "c:9326", "x:1"]
    );
}

/// Returns the replies of `count` empty seeds that are spread over three zones.
fn many_seeds(count: u64, replication_factor: ReplicationFactor) -> Vec<SeedReply> {
    let address = |node| format!("node{node}:9326");
    let seeds = Seeds::new((1..=count).map(address));
    let reply = |node| SeedReply {
        address: address(node),
        introduction: Ok(Introduction {
            seeds: seeds.clone(),
            replication_factor,
            zone: format!("zone-{}", node % 3),
            feature_level: FEATURE_LEVEL,
            ..empty(node, 0)
        }),
    };
    (1..=count).map(reply).collect()
}

fn first(replies: &[SeedReply]) -> &Introduction {
    replies[0].introduction.as_ref().unwrap()
}

#[test]
fn up_to_fifty_seeds_bootstrap_a_cluster() {
    let round = many_seeds(51, ReplicationFactor::Three);
    assert_waits(first(&round), &round, "at most 50 members");

    let round = many_seeds(50, ReplicationFactor::Five);
    let BootstrapStep::Write(record) = decide(first(&round), &round, NEW).unwrap() else {
        panic!();
    };
    assert_eq!(record.members[1].zone, "zone-2");
    let placement = record.placement;
    assert_eq!(placement.replication_factor, Some(ReplicationFactor::Five));
    assert_eq!(placement.shard_count(), 8);
}

#[test]
fn seeds_must_agree_on_the_replication_factor() {
    let mut round = many_seeds(3, ReplicationFactor::Three);
    round[2].introduction.as_mut().unwrap().replication_factor = ReplicationFactor::Five;
    let expected = "node3:9326 has replication factor 5, but this node has 3";
    assert_waits(first(&round), &round, expected);
}

#[test]
fn an_empty_node_does_not_join_a_cluster_that_its_members_cannot_convert() {
    let step = |feature_level| {
        let mut record = record(&[1], Stage::Started);
        record.placement.replication_factor = None;
        let seed = Introduction {
            feature_level,
            ..with_record(1, record)
        };
        let reply = SeedReply {
            address: "a:9326".to_owned(),
            introduction: Ok(seed),
        };
        decide(&empty(2, 2), &[reply], NEW)
    };
    assert!(matches!(step(11), Err(BootstrapError::OlderCluster(_))));
    assert!(matches!(
        step(17),
        Err(BootstrapError::JoinBeforeUpgrade(_))
    ));
    assert!(matches!(step(18), Ok(BootstrapStep::Apply { .. })));
}
