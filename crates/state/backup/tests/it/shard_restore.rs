use squorum_backup::chunk;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::restore::Step;
use squorum_proto::queue::{self as proto, RejectionReason, RestoreProgress, RestoreStage};
use squorum_queue::read_outbox;
use squorum_types::ShardId;

use crate::support::{
    Cluster, DAY_MS, RETENTION_MS, START_MS, VISIBILITY_MS, bodies, dead_letter, with_dead_letters,
};

/// The age of the backup when it is restored. It exceeds the retention period.
const GAP_MS: u64 = 10 * DAY_MS;

fn step(cluster: &mut Cluster, number: u32, step: Step) -> RestoreProgress {
    let step = Some(step);
    match cluster.run(1, Operation::Restore(proto::Restore { number, step })) {
        Kind::Restore(progress) => progress,
        other => panic!("{other:?}"),
    }
}

fn close(cluster: &mut Cluster, number: u32) -> RestoreProgress {
    let last_finished = cluster.restore_number;
    step(
        cluster,
        number,
        Step::Close(proto::CloseShard { last_finished }),
    )
}

/// Loads shard 1 of `source`, sending every chunk twice, and returns the step that finishes it.
fn load(target: &mut Cluster, number: u32, source: &Cluster) -> Step {
    assert_eq!(close(target, number).stage(), RestoreStage::Closed);
    while step(target, number, Step::Clear(proto::Done {})).stage() != RestoreStage::Loading {}
    let pieces = source.pieces(2);
    for (chunk, piece) in (0..).zip(&pieces) {
        let rows = chunk::decode(piece.contents.clone()).unwrap();
        let load = Step::Load(proto::LoadRows { chunk, rows });
        step(target, number, load.clone());
        assert_eq!(step(target, number, load).chunks, chunk + 1);
    }
    Step::Finish(proto::FinishShard {
        chunks: pieces.len() as u64,
        clock_ms: source
            .wall_ms
            .saturating_add_signed(-source.shard(1).wall_ahead_ms()),
    })
}

fn restored(source: &Cluster) -> Cluster {
    let mut target = Cluster::new(2, source.wall_ms + GAP_MS);
    let finish = load(&mut target, 1, source);
    assert_eq!(step(&mut target, 1, finish).stage(), RestoreStage::Restored);
    target.restore_number = 1;
    target
}

fn with_messages(fifo: bool, messages: &[&str]) -> Cluster {
    let mut cluster = Cluster::new(1, START_MS);
    cluster.configure(
        1,
        1,
        proto::QueueSettings {
            fifo,
            ..Default::default()
        },
    );
    cluster.send(1, 1, messages);
    cluster
}

fn tick() -> Operation {
    let partitions = vec![proto::Partition { queue: 1, index: 0 }];
    Operation::Tick(proto::Tick { partitions })
}

#[test]
fn messages_do_not_age_between_backup_and_restore() {
    let mut source = with_messages(false, &["held", "waiting"]);
    source.receive(1, 1, 1);
    source.wall_ms += VISIBILITY_MS - 1;
    let mut target = restored(&source);
    let received = target.receive(1, 1, 10);
    assert_eq!(bodies(&received), ["waiting"]);
    assert_eq!(received[0].sent_at_ms, START_MS + GAP_MS);
    target.wall_ms += 1;
    assert_eq!(bodies(&target.receive(1, 1, 10)), ["held"]);
}

#[test]
fn a_timestamp_from_before_the_restore_is_ignored() {
    let source = with_messages(false, &["kept"]);
    let mut target = Cluster::new(2, START_MS + GAP_MS);
    let finish = load(&mut target, 1, &source);
    let early = target.entry(1, tick());
    step(&mut target, 1, finish);
    target.restore_number = 1;
    let batches = target.entry(1, tick()).batches;
    target.apply(1, &proto::Entry { batches, ..early });
    assert_eq!(target.stored(1), 1);
}

#[test]
fn only_handles_from_before_the_backup_delete_messages() {
    let mut source = with_messages(false, &["held", "waiting"]);
    let held = source.receive(1, 1, 1);
    let mut target = restored(&source);
    source.send(1, 1, &["later"]);
    let later = source.receive(1, 1, 10);

    target.send(1, 1, &["new"]);
    let new = target.receive(1, 1, 10);
    assert_eq!(bodies(&new), ["waiting", "new"]);
    assert!(new[1].handle.seq > later[1].handle.seq);
    target.delete(1, 1, &later);
    assert_eq!(target.stored(1), 3);

    // A backup of the restored cluster still recognizes both kinds of handle.
    let mut target = restored(&target);
    target.delete(1, 1, &later);
    assert_eq!(target.stored(1), 3);
    target.delete(1, 1, &[held, new].concat());
    assert_eq!(target.stored(1), 0);
}

#[test]
fn retention_continues_across_the_gaps_of_two_restores() {
    let mut cluster = with_messages(false, &["first"]);
    for body in ["second", "third"] {
        cluster = restored(&cluster);
        cluster.wall_ms += 1;
        cluster.send(1, 1, &[body]);
    }
    cluster.wall_ms += RETENTION_MS - 1;
    cluster.run(1, tick());
    assert_eq!(bodies(&cluster.receive(1, 1, 10)), ["third"]);
}

#[test]
fn a_delayed_fifo_queue_keeps_its_order_and_deduplication_across_the_gap() {
    let mut source = Cluster::new(1, START_MS);
    let settings = proto::QueueSettings {
        fifo: true,
        delay_ms: 1000,
        ..Default::default()
    };
    source.configure(1, 1, settings);
    source.send(1, 1, &["old"]);
    let mut target = restored(&source);
    target.send(1, 1, &["old", "new"]);
    assert!(target.receive(1, 1, 10).is_empty());
    target.wall_ms += 1000;
    assert_eq!(bodies(&target.receive(1, 1, 10)), ["old", "new"]);
}

#[test]
fn the_deduplication_records_of_topics_expire_across_the_gap() {
    let publish = |cluster: &mut Cluster, id: u8| {
        let publications = vec![proto::Publication {
            id: vec![id; 16].into(),
            deduplication_hash: vec![id; 16].into(),
            fan_out_batches: Vec::new(),
        }];
        match cluster.run(
            1,
            Operation::Publish(proto::Publish {
                publications,
                ..Default::default()
            }),
        ) {
            Kind::Published(published) => published.messages[0].seq,
            other => panic!("{other:?}"),
        }
    };
    let mut source = Cluster::new(1, START_MS);
    assert_eq!(publish(&mut source, 1), 1);
    let mut target = restored(&source);
    let floor = publish(&mut target, 2);
    assert_eq!(
        (publish(&mut target, 1), floor),
        (1, (START_MS + GAP_MS) * 4096)
    );
    target.wall_ms += DAY_MS;
    target.run(1, tick());
    assert_eq!(
        [1, 2].map(|id| publish(&mut target, id)),
        [floor + 1, floor + 2]
    );
}

#[test]
fn a_pending_dead_letter_keeps_its_age() {
    let mut cluster = Cluster::new(1, START_MS);
    cluster.configure(1, 1, with_dead_letters());
    dead_letter(&mut cluster, "poison");
    for restores in 1..=2 {
        cluster = restored(&cluster);
        let transfers =
            read_outbox(&cluster.store, ShardId(1), ShardId(0), 0, 10, 1 << 20).unwrap();
        let message = transfers[0].message.as_ref().unwrap();
        let expected = START_MS + restores * GAP_MS;
        assert_eq!(
            (message.sent_at_ms, message.first_received_at_ms),
            (expected, expected)
        );
    }
}

#[test]
fn commands_that_were_built_before_the_restore_are_rejected() {
    let rejection = |kind| match kind {
        Kind::Rejected(rejected) => rejected.rejection(),
        other => panic!("{other:?}"),
    };
    let drop_queue = || Operation::Drop(proto::Drop { queue: 1 });
    let mut target = Cluster::new(2, START_MS);
    target.configure(1, 1, Default::default());
    target.configure(1, 7, Default::default());
    let finish = load(&mut target, 1, &with_messages(false, &["kept"]));
    assert_eq!(
        rejection(target.run(1, drop_queue())),
        RejectionReason::Restoring
    );
    step(&mut target, 1, finish);
    assert_eq!(
        rejection(target.run(1, drop_queue())),
        RejectionReason::Restoring
    );

    // A long poll looked its queue up before the restore, but proposes its receive afterwards.
    target.restore_number = 1;
    let receive = proto::Receive {
        partition: Some(proto::Partition { queue: 1, index: 0 }),
        version: 1,
        messages_max: 1,
        ..Default::default()
    };
    assert_eq!(
        rejection(target.run(1, Operation::Receive(receive))),
        RejectionReason::VersionOld
    );
    assert_eq!((target.stored(1), target.summary(1).queues.len()), (1, 1));
}

#[test]
fn a_shard_that_has_held_a_message_is_not_closed() {
    let mut cluster = with_messages(false, &["mine"]);
    assert_eq!(close(&mut cluster, 1).number, 0);
    // The restore is cancelled on every shard, and the next attempt checks the shard again.
    step(&mut cluster, 1, Step::Cancel(proto::Done {}));
    assert_eq!(close(&mut cluster, 2).stage(), RestoreStage::Cancelled);
    step(&mut cluster, 1, Step::Clear(proto::Done {}));
    cluster.restore_number = 1;
    assert_eq!(bodies(&cluster.receive(1, 1, 10)), ["mine"]);

    let mut cluster = restored(&with_messages(false, &["restored"]));
    assert_eq!(close(&mut cluster, 2).number, 1);
}

#[test]
fn another_backup_replaces_an_unfinished_restore() {
    let mut target = Cluster::new(2, START_MS);
    let finish = load(&mut target, 1, &with_messages(true, &["a", "b", "c"]));
    step(&mut target, 1, finish);
    let finish = load(&mut target, 2, &with_messages(false, &["wanted"]));
    step(&mut target, 2, finish);
    target.restore_number = 2;
    assert_eq!(bodies(&target.receive(1, 1, 10)), ["wanted"]);
    // Replicas of different versions must compute the same rows, so this value must never change.
    assert_eq!(target.shard(1).digest(), 18_277_478_595_850_294_589);
}
