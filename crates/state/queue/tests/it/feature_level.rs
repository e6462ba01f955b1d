//! Tests for raising a shard's feature level.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_store::Overlay;
use squorum_types::FEATURE_LEVEL;

use crate::scenario::Scenario;

fn raise(level: u32) -> Operation {
    Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel { level })
}

#[test]
fn the_feature_level_never_decreases() {
    let mut scenario = Scenario::standard();
    assert_eq!(scenario.replica.shard.feature_level(), 1);
    for (requested, level) in [(1, 1), (2, 2), (1, 2)] {
        scenario.run(raise(requested));
        assert_eq!(scenario.replica.shard.feature_level(), level);
        scenario.replica.copy();
        assert_eq!(scenario.replica.shard.feature_level(), level);
    }
}

/// A replica must stop if it does not support the new feature level. If it carried on without the
/// new features, its state would diverge from the other replicas.
#[test]
fn an_unsupported_feature_level_is_a_fatal_error() {
    let mut scenario = Scenario::standard();
    let command = proto::Command {
        number: 1_000,
        operation: Some(raise(FEATURE_LEVEL + 1)),
        restore_number: 0,
    };
    let entry = proto::Entry {
        now_ms: scenario.now_ms,
        first_stamp: false,
        wall_ahead_ms: 0,
        batches: vec![proto::SessionBatch {
            session: 1,
            commands: vec![command],
            ..proto::SessionBatch::default()
        }],
        clock_restore: 0,
        move_bytes_max: None,
    };
    let mut overlay = Overlay::new(&scenario.replica.store);
    let applied = scenario.replica.shard.apply(&mut overlay, &entry, false);
    let error = applied.unwrap_err().to_string();
    let needed = format!("needs feature level {}", FEATURE_LEVEL + 1);
    assert!(error.contains(&needed), "{error}");
}

#[test]
fn the_session_limit_rises_at_feature_level_10() {
    let defaults = squorum_queue::Limits::default();
    assert_eq!([9, 10].map(|it| defaults.sessions_max_at(it)), [256, 2_048]);

    let mut scenario = Scenario::standard();
    scenario.run(raise(9));
    assert!(scenario.opens(2));
    assert!(!scenario.opens(3));
    scenario.run(raise(10));
    assert!((3..=16).all(|session| scenario.opens(session)));
    assert!(!scenario.opens(17));
}
