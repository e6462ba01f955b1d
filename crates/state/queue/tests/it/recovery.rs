//! Tests for a shard that continues from a copy that is older than its lost replicas.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::{Recovery, read_outbox};
use squorum_store::Overlay;
use squorum_types::{ShardId, Timestamp};

use crate::replica::SHARD;
use crate::scenario::{Scenario, receive};

const OTHER: ShardId = ShardId(40);

fn at_level_10(mut scenario: Scenario) -> Scenario {
    scenario.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
        level: 10,
    }));
    scenario
}

fn recovery(scenario: &Scenario, last_restore: u32, is_restore_cancelled: bool) -> Recovery {
    Recovery {
        wall: Timestamp(scenario.now_ms),
        feature_level: 10,
        shard_count: OTHER.0 + 1,
        last_restore,
        is_restore_cancelled,
    }
}

fn recover(scenario: &mut Scenario) {
    scenario.now_ms += 1_000;
    let recovery = recovery(scenario, 0, false);
    let mut txn = Overlay::new(&scenario.replica.store);
    scenario.replica.shard.recover(&mut txn, recovery).unwrap();
    txn.commit().unwrap();
    scenario.replica.copy();
    let old_session = scenario.run(receive(1, 0)).outcome.kind;
    assert!(
        matches!(old_session, Some(Kind::Rejected(_))),
        "{old_session:?}"
    );
    assert!(scenario.opens(1));
}

/// Returns a queue whose messages go to a dead-letter queue on `OTHER` after one receive.
fn source() -> Scenario {
    let target = Some(proto::TransferTarget {
        queue: 1,
        partition_count: 1,
        shard_count: 8,
        shards: vec![OTHER.0.into()],
    });
    let dead_letters = Some(proto::DeadLetters {
        receives_max: 1,
        source_arn: "arn:aws:sqs:us-east-1:000000000000:source".into(),
        target,
    });
    let settings = proto::QueueSettings {
        dead_letters,
        ..Default::default()
    };
    at_level_10(Scenario::with(|_| (), settings))
}

fn dead_letter(source: &mut Scenario, tenant: u32) {
    source.send(tenant, 1);
    assert_eq!(source.receive(1, 0).0, [tenant]);
    source.now_ms += 1;
    assert!(source.receive(1, 0).0.is_empty());
}

/// Delivers the pending transfers like the outbox relay.
fn relay(source: &mut Scenario, target: &mut Scenario) {
    let transfers = read_outbox(&source.replica.store, SHARD, OTHER, 0, 100, 1 << 20).unwrap();
    let accept = proto::AcceptTransfers {
        source_shard: 30,
        settled_below: transfers[0].number,
        transfers,
    };
    let outcome = target.run(Operation::AcceptTransfers(accept)).outcome;
    let Some(Kind::Transferred(proto::Transferred { below, gone })) = outcome.kind else {
        panic!("{outcome:?}");
    };
    let target_shard = OTHER.0.into();
    source.run(Operation::TruncateOutbox(proto::TruncateOutbox {
        target_shard,
        below,
        gone,
    }));
    assert_eq!(source.replica.shard.pending_transfers(), 0);
}

fn drain(scenario: &mut Scenario) -> Vec<u32> {
    let (mut tenants, deliveries) = scenario.receive(10, 60_000);
    scenario.delete(deliveries);
    tenants.sort_unstable();
    tenants
}

#[test]
fn only_receipt_handles_from_the_surviving_history_work() {
    let [mut lost, mut survivor] = [(); 2].map(|()| at_level_10(Scenario::standard()));
    let held = [&mut lost, &mut survivor].map(|scenario| {
        scenario.send(1, 1);
        scenario.receive(1, 5_000).1
    });
    lost.send(2, 1);
    let (_, foreign) = lost.receive(1, 5_000);

    recover(&mut survivor);
    survivor.send(3, 1);
    assert_eq!(survivor.receive(1, 5_000).0, [3]);
    survivor.delete(foreign);
    survivor.delete(held[0].clone());
    survivor.now_ms += 10_000;
    assert_eq!(drain(&mut survivor), [3]);
}

#[test]
fn the_transfers_of_a_recovered_source_are_not_taken_for_repetitions() {
    let (mut lost, mut survivor) = (source(), source());
    let mut target = at_level_10(Scenario::standard());
    (1..=3).for_each(|tenant| dead_letter(&mut lost, tenant));
    relay(&mut lost, &mut target);
    assert_eq!(drain(&mut target), [1, 2, 3]);

    dead_letter(&mut survivor, 4);
    recover(&mut survivor);
    dead_letter(&mut survivor, 5);
    recover(&mut survivor);
    dead_letter(&mut survivor, 6);
    relay(&mut survivor, &mut target);
    assert_eq!(drain(&mut target), [4, 5, 6]);
}

#[test]
fn a_recovered_target_does_not_wait_for_lost_transfers() {
    let [mut lost, mut survivor] = [(); 2].map(|()| at_level_10(Scenario::standard()));
    let mut source = source();
    dead_letter(&mut source, 1);
    relay(&mut source, &mut lost);

    recover(&mut survivor);
    dead_letter(&mut source, 2);
    relay(&mut source, &mut survivor);
    assert_eq!(drain(&mut survivor), [2]);
}

#[test]
fn a_survivor_that_missed_only_a_cancelled_restore_is_kept() {
    let mut survivor = source();
    survivor.send(1, 1);
    let has_missed = |last_restore, is_cancelled| {
        let recovery = recovery(&survivor, last_restore, is_cancelled);
        survivor.replica.shard.has_missed_restore(recovery)
    };
    assert!(!has_missed(0, false));
    assert!(!has_missed(1, true));
    assert!(has_missed(1, false));
    // The first of these two restores may have finished.
    assert!(has_missed(2, true));
}
