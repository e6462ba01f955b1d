//! Tests for the commands that change the placement of groups and partitions.

use std::collections::BTreeSet;

use squorum_meta::command::{
    AdvanceMember, GroupMove, PlacementChange, PlacementRejection, SetPartitions,
};
use squorum_meta::{
    Command, FeatureLevel, GroupPlacement, MemberState, Meta, Outcome, ReplicationFactor,
    SHARDS_MAX, read,
};
use squorum_store::memory::MemoryStore;
use squorum_types::service::QueueInfo;
use squorum_types::{AttributeChanges, GroupId, NodeId, QueueId, Random, ShardId};

use crate::support::{SHARD_COUNT, apply, bootstrap, create, default_key, entry, member, request};

pub(crate) const GROUP: GroupId = GroupId(3);
pub(crate) const SET_FACTOR: PlacementChange =
    PlacementChange::SetReplicationFactor(ReplicationFactor::Three);

pub(crate) fn nodes<const N: usize>(ids: [u64; N]) -> BTreeSet<NodeId> {
    ids.map(NodeId).into()
}

/// A cluster with the members 1 to 5.
pub(crate) struct Fixture {
    pub(crate) store: MemoryStore,
    meta: Meta,
}

impl Fixture {
    pub(crate) fn at(level: u32) -> Fixture {
        let store = MemoryStore::new();
        let meta = Meta::open(&store).unwrap();
        let mut bootstrap = bootstrap();
        bootstrap.node = NodeId(1);
        bootstrap.members = (1..=5).map(member).collect();
        bootstrap.feature_level = FeatureLevel::at(level);
        let mut fixture = Fixture { store, meta };
        fixture.run(Command::Bootstrap(bootstrap));
        fixture
    }

    pub(crate) fn placed() -> Fixture {
        let mut fixture = Fixture::at(10);
        fixture.change(SET_FACTOR).unwrap();
        fixture
    }

    pub(crate) fn run(&mut self, command: Command) -> Outcome {
        self.run_guarded(command, 0)
    }

    /// Runs a command that was checked against the given version of the membership.
    pub(crate) fn run_guarded(&mut self, command: Command, version: u64) -> Outcome {
        let mut entry = entry(1_000_000, &[command]);
        entry.commands[0].membership_version = version;
        let applied = apply(&self.store, &mut self.meta, &entry);
        applied.unwrap().outcomes.remove(0)
    }

    /// Applies a change, and checks that a rejected change leaves the membership as it was.
    pub(crate) fn change(&mut self, change: PlacementChange) -> Result<(), PlacementRejection> {
        let before = read::membership(&self.store).unwrap();
        match self.run(Command::ChangePlacement(change)) {
            Outcome::Done => Ok(()),
            Outcome::PlacementRejected(rejection) => {
                assert_eq!(read::membership(&self.store).unwrap(), before);
                Err(rejection)
            }
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn group(&self, group: GroupId) -> GroupPlacement {
        let placement = read::membership(&self.store).unwrap().placement;
        placement.group(group).unwrap().clone()
    }

    /// Creates a queue on `shards`, and returns it unless the command is rejected.
    pub(crate) fn create(&mut self, name: &str, shards: &[u16]) -> Option<QueueInfo> {
        let mut create = create(default_key(name), AttributeChanges::default(), request(1));
        create.shards = shards.iter().copied().map(ShardId).collect();
        create.partition_count = shards.len() as u16;
        match self.run(Command::CreateQueue(Box::new(create))) {
            Outcome::Rejected(_) => None,
            _ => self.queue(name),
        }
    }

    fn queue(&self, name: &str) -> Option<QueueInfo> {
        let key = default_key(name);
        let record = read::find_queue(&self.store, &key.account, &key.region, &key.name);
        record.unwrap().map(|record| record.info)
    }
}

fn to(group: GroupId, version: u64, target: BTreeSet<NodeId>) -> GroupMove {
    let leader = Some(NodeId(1));
    GroupMove {
        group,
        version,
        target,
        leader,
    }
}

pub(crate) fn move_to(group: GroupId, version: u64, target: BTreeSet<NodeId>) -> PlacementChange {
    PlacementChange::Move(vec![to(group, version, target)])
}

pub(crate) fn settle(group: GroupId, version: u64, index: u64) -> PlacementChange {
    PlacementChange::Settle {
        group,
        version,
        index,
    }
}

fn add_shards(first: u16, count: u16) -> PlacementChange {
    PlacementChange::AddShards {
        first: ShardId(first),
        initial_voters: vec![nodes([1, 2, 3]); count.into()],
    }
}

#[test]
fn a_placement_needs_feature_level_10_and_a_stable_membership() {
    let mut fixture = Fixture::at(9);
    let outcome = fixture.run(Command::ChangePlacement(SET_FACTOR));
    assert!(matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    assert_eq!(fixture.create("listed", &[1]), None);

    fixture.run(Command::RaiseFeatureLevel(FeatureLevel::at(10)));
    let paused = fixture.change(PlacementChange::SetPaused(true));
    assert_eq!(paused, Err(PlacementRejection::NoReplicationFactor));
    let (node, from) = (NodeId(5), MemberState::Leaving);
    fixture.run(Command::RemoveNode(node));
    assert_eq!(
        fixture.change(SET_FACTOR),
        Err(PlacementRejection::MembershipChanging(node))
    );
    fixture.run(Command::AdvanceMember(AdvanceMember { node, from }));
    fixture.change(SET_FACTOR).unwrap();
    assert_eq!(
        fixture.group(GROUP),
        GroupPlacement::on(nodes([1, 2, 3, 4]))
    );
}

#[test]
fn from_level_18_a_leaving_member_is_a_holder_in_the_first_placement() {
    let (mut fixture, node) = (Fixture::at(17), NodeId(5));
    fixture.run(Command::RemoveNode(node));
    let rejection = PlacementRejection::MembershipChanging(node);
    assert_eq!(fixture.change(SET_FACTOR), Err(rejection));

    fixture.run(Command::RaiseFeatureLevel(FeatureLevel::at(18)));
    fixture.change(SET_FACTOR).unwrap();
    let expected = GroupPlacement {
        holders: nodes([1, 2, 3, 4, 5]),
        ..GroupPlacement::on(nodes([1, 2, 3, 4]))
    };
    assert_eq!(fixture.group(GROUP), expected);
}

#[test]
fn a_node_stays_a_holder_until_the_current_target_is_settled() {
    let mut fixture = Fixture::placed();
    fixture.change(move_to(GROUP, 0, nodes([1, 2, 3]))).unwrap();
    fixture.change(settle(GROUP, 1, 40)).unwrap();
    fixture.change(move_to(GROUP, 1, nodes([1, 2, 4]))).unwrap();
    fixture.change(move_to(GROUP, 2, nodes([1, 2, 3]))).unwrap();
    assert_eq!(
        fixture.change(settle(GROUP, 2, 50)),
        Err(PlacementRejection::Outdated)
    );
    assert_eq!(fixture.group(GROUP).holders, nodes([1, 2, 3, 4]));
    fixture.change(settle(GROUP, 3, 60)).unwrap();
    let group = fixture.group(GROUP);
    assert_eq!((group.holders, group.settled_index), (nodes([1, 2, 3]), 60));
}

#[test]
fn one_invalid_move_rejects_all_moves() {
    use PlacementRejection::{Invalid, NoSuchGroup, NoSuchMember, Outdated};
    let mut fixture = Fixture::placed();
    for (invalid, rejection) in [
        (to(GROUP, 1, nodes([1])), Outdated),
        (to(GROUP, 0, nodes([9])), NoSuchMember(NodeId(9))),
        (to(GROUP, 0, nodes([])), Invalid("number of replicas")),
        (to(GroupId(99), 0, nodes([1])), NoSuchGroup(GroupId(99))),
    ] {
        let moves = PlacementChange::Move(vec![to(GroupId(1), 0, nodes([1, 2, 3])), invalid]);
        assert_eq!(fixture.change(moves), Err(rejection));
    }
}

#[test]
fn a_new_shard_is_added_once_and_is_used_only_after_it_opens() {
    let mut fixture = Fixture::placed();
    fixture.change(add_shards(SHARD_COUNT, 2)).unwrap();
    assert_eq!(
        fixture.change(add_shards(SHARD_COUNT, 2)),
        Err(PlacementRejection::Outdated)
    );
    assert!(fixture.change(add_shards(10, SHARDS_MAX - 9)).is_err());
    let cluster = read::cluster(&fixture.store).unwrap().unwrap();
    assert_eq!((cluster.shard_count, cluster.total_shard_count()), (8, 10));

    assert_eq!(fixture.create("jobs", &[9, 2]), None);
    fixture
        .change(PlacementChange::OpenShard(ShardId(9)))
        .unwrap();
    assert_eq!(fixture.create("jobs", &[9, 10]), None);
    assert_eq!(fixture.create("jobs", &[9, 9]), None);
    let queue = fixture.create("jobs", &[9, 2]).unwrap();
    assert_eq!(queue.shards, [9, 2].map(ShardId));
}

#[test]
fn partitions_are_only_added_and_the_version_stays() {
    let mut fixture = Fixture::placed();
    let before = fixture.create("jobs", &[4]).unwrap();
    let fifo = fixture.create("jobs.fifo", &[4]).unwrap();
    let mut set = |queue: QueueId, known_count, added: &[u16], active_count| {
        let added = added.iter().copied().map(ShardId).collect();
        let set = SetPartitions {
            queue,
            known_count,
            added,
            active_count,
        };
        fixture.change(PlacementChange::SetPartitions(set)).is_ok()
    };
    assert!(set(before.id, 1, &[0, 7], 3));
    assert!(set(before.id, 3, &[], 2));
    assert!(
        !set(before.id, 1, &[5], 2),
        "the number of partitions is outdated"
    );
    assert!(!set(before.id, 3, &[4], 3), "the shard is already in use");
    assert!(!set(before.id, 3, &[], 0) && !set(before.id, 3, &[], 4));
    assert!(!set(fifo.id, 1, &[5], 2) && !set(QueueId(99), 1, &[5], 2));
    let after = fixture.queue("jobs").unwrap();
    assert_eq!(after.shards, [4, 0, 7].map(ShardId));
    assert_eq!(
        (after.active_partitions(), after.version),
        (2, before.version)
    );
}

#[test]
fn random_changes_keep_the_invariants() {
    let mut settled = 0;
    for seed in 0..20 {
        let (mut random, mut fixture) = (Random::new(seed), Fixture::placed());
        for index in 0..200 {
            let group = GroupId(random.below(9) as u32);
            let before = fixture.group(group);
            let version = before.version.saturating_sub(u64::from(random.percent(20)));
            let (node, from) = (NodeId(1 + random.below(5)), MemberState::Leaving);
            let target = (1..=6).filter(|_| random.percent(35)).map(NodeId).collect();
            let mut may_shrink = false;
            match random.below(40) {
                0 => drop(fixture.run(Command::RemoveNode(node))),
                1..10 => drop(fixture.run(Command::AdvanceMember(AdvanceMember { node, from }))),
                10..25 => drop(fixture.change(move_to(group, version, target))),
                _ => may_shrink = fixture.change(settle(group, version, index)).is_ok(),
            }
            settled += u32::from(may_shrink);
            assert!(may_shrink || fixture.group(group).holders.is_superset(&before.holders));
            let membership = read::membership(&fixture.store).unwrap();
            for (_, it) in membership.placement.iter() {
                assert!(it.holders.is_superset(&it.replicas) && it.holders.is_superset(&it.target));
                assert!(
                    it.holders
                        .iter()
                        .all(|node| membership.member(*node).is_some())
                );
                assert!(!it.target.is_empty());
                assert!(it.leader.is_none_or(|leader| it.target.contains(&leader)));
            }
        }
    }
    assert!(settled > 100);
}
