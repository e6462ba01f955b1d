//! Tests raising a shard's feature level.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_store::Overlay;
use squorum_types::FEATURE_LEVEL;

use crate::story::Story;

fn raise(level: u32) -> Operation {
    Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel { level })
}

#[test]
fn a_shard_keeps_the_highest_level_that_it_was_told() {
    let mut story = Story::begin();
    assert_eq!(story.replica.shard.feature_level(), 1);
    for (told, level) in [(1, 1), (2, 2), (1, 2)] {
        story.run(raise(told));
        assert_eq!(story.replica.shard.feature_level(), level);
        story.replica.copy();
        assert_eq!(story.replica.shard.feature_level(), level);
    }
}

/// A replica that continued without the new features would diverge from the other replicas.
#[test]
fn a_level_that_the_program_does_not_know_ends_it() {
    let mut story = Story::begin();
    let command = proto::Command {
        number: 1_000,
        operation: Some(raise(FEATURE_LEVEL + 1)),
    };
    let entry = proto::Entry {
        now_ms: story.now_ms,
        first_stamp: false,
        wall_ahead_ms: 0,
        batches: vec![proto::SessionBatch {
            session: 1,
            commands: vec![command],
            ..proto::SessionBatch::default()
        }],
    };
    let mut overlay = Overlay::new(&story.replica.store);
    let applied = story.replica.shard.apply(&mut overlay, &entry, false);
    let error = applied.unwrap_err().to_string();
    let needed = format!("needs feature level {}", FEATURE_LEVEL + 1);
    assert!(error.contains(&needed), "{error}");
}
