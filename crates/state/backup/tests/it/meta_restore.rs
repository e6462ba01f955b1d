use bytes::Bytes;
use squorum_backup::chunk;
use squorum_meta::command::{ChangeRecords, Restore};
use squorum_meta::{ClusterId, Command, Meta, MetaRejection, Outcome, RestoreState, read};
use squorum_types::restored_version;

use crate::support::{Cluster, START_MS};

const KEPT: Bytes = Bytes::from_static(b"\x0b");
const REPLACED: Bytes = Bytes::from_static(b"\x0d");

fn step(cluster: &mut Cluster, step: Restore) -> RestoreState {
    match cluster.meta(Command::Restore(step)) {
        Outcome::Restore(state) => state,
        other => panic!("{other:?}"),
    }
}

fn begin(cluster: &mut Cluster, backup: &str) -> RestoreState {
    let (backup, last_finished) = (backup.to_owned(), cluster.restore_number);
    step(
        cluster,
        Restore::Begin {
            backup,
            last_finished,
        },
    )
}

/// Stages the metadata of `source`, and returns the step that finishes the restore.
fn stage(target: &mut Cluster, backup: &str, source: &Cluster) -> Restore {
    let (number, pieces) = (begin(target, backup).number, source.pieces(0));
    for (chunk, piece) in (0..).zip(&pieces) {
        let rows = chunk::decode(piece.contents.clone()).unwrap();
        step(
            target,
            Restore::Stage {
                number,
                chunk,
                rows,
            },
        );
    }
    Restore::Finish {
        number,
        chunks: pieces.len() as u64,
        kept_records: vec![KEPT],
    }
}

fn with_queues(id: u8, names: &[&str]) -> Cluster {
    let mut cluster = Cluster::new(id, START_MS);
    for name in names {
        cluster.create_queue(name);
    }
    let puts = [KEPT, REPLACED]
        .map(|key| (key, Bytes::from(vec![id])))
        .into();
    cluster.meta(Command::ChangeRecords(Box::new(ChangeRecords {
        puts,
        ..Default::default()
    })));
    cluster
}

fn names(cluster: &Cluster) -> Vec<String> {
    let queues = cluster.outline().queues.into_values();
    queues
        .map(|queue| queue.info.name.as_str().to_owned())
        .collect()
}

#[test]
fn the_definitions_are_replaced_only_by_the_last_step() {
    let (source, mut target) = (with_queues(1, &["restored"]), with_queues(2, &["a", "b"]));
    let finish = stage(&mut target, "backup", &source);
    assert_eq!(names(&target), ["a", "b"]);
    assert_eq!(
        target.create_queue("c"),
        Outcome::Rejected(MetaRejection::Restoring)
    );
    assert!(!step(&mut target, finish.clone()).is_in_progress());
    step(&mut target, finish);

    assert_eq!(names(&target), ["restored"]);
    let record = |key: Bytes| read::record(&target.store, &key).unwrap().unwrap().1[0];
    assert_eq!((record(KEPT), record(REPLACED)), (2, 1));
    let outline = target.outline();
    assert_eq!(outline.cluster.id, ClusterId([2; 16]));
    assert_eq!(outline.cluster.receipt_handle_key.0, [1; 32]);
    assert_eq!(outline.next_queue_id, 3);
    let work = read::work(&target.store, None, 10).unwrap();
    assert_eq!(
        Vec::from_iter(work.iter().map(|it| it.number)),
        [restored_version(1, 1)]
    );

    // A node that has not seen the restore may mean a different queue by the same ID.
    assert_eq!(
        target.create_queue("c"),
        Outcome::Rejected(MetaRejection::Restoring)
    );
    target.restore_number = 1;
    assert!(matches!(target.create_queue("a"), Outcome::CreateQueue(_)));
    // Replicas of different versions must compute the same rows, so this value must never change.
    assert_eq!(
        Meta::open(&target.store).unwrap().digest(),
        10_036_321_663_615_432_852
    );
}

#[test]
fn keys_stay_bound_to_the_first_cluster() {
    let mut cluster = with_queues(1, &[]);
    for id in [2, 3] {
        let mut target = with_queues(id, &[]);
        let finish = stage(&mut target, "backup", &cluster);
        step(&mut target, finish);
        assert_eq!(target.outline().keys.kms_cluster_id, ClusterId([1; 16]));
        cluster = target;
    }
}

#[test]
fn the_same_backup_resumes_and_another_starts_over() {
    let mut target = with_queues(3, &[]);
    let abandoned = stage(&mut target, "first", &with_queues(1, &["a", "b"]));
    let resumed = begin(&mut target, "first");
    assert!(resumed.number == 1 && resumed.chunks > 0);
    let finish = stage(&mut target, "second", &with_queues(2, &["c"]));
    assert!(step(&mut target, abandoned).is_in_progress());
    step(&mut target, finish);
    assert_eq!(names(&target), ["c"]);
    assert!(!begin(&mut target, "delayed duplicate").is_in_progress());
}

#[test]
fn invalid_metadata_is_rejected_without_changing_anything() {
    let mut target = with_queues(2, &["a"]);
    let number = begin(&mut target, "empty").number;
    let finish = Restore::Finish {
        number,
        chunks: 0,
        kept_records: Vec::new(),
    };
    let outcome = target.meta(Command::Restore(finish));
    assert!(matches!(
        outcome,
        Outcome::Rejected(MetaRejection::Malformed(_))
    ));
    assert_eq!(names(&target), ["a"]);
}
