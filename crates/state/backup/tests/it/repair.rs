//! Combines groups from different moments of one cluster, as salvaging may have to.

use std::collections::BTreeSet;

use squorum_backup::chunk;
use squorum_backup::repair::{Effects, plan};
use squorum_meta::backup::Repair;
use squorum_meta::command::{DeleteQueue, Purge, RequestId};
use squorum_meta::{Command, Meta};
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{self as proto};
use squorum_queue::read_outbox;
use squorum_store::{Cursor, Overlay, Txn, View};
use squorum_types::{QueueId, ShardId};

use crate::support::{Cluster, START_MS, dead_letter, with_dead_letters};

/// Returns a cluster in which queue 1 on shard 1 has the dead-letter queue 2 on shard 0.
fn cluster() -> Cluster {
    let mut cluster = Cluster::new(1, START_MS);
    cluster.create_queue("jobs");
    cluster.create_queue("dead");
    cluster.configure(1, 1, with_dead_letters());
    cluster.configure(0, 2, Default::default());
    cluster
}

fn relay(cluster: &mut Cluster) {
    let transfers = read_outbox(&cluster.store, ShardId(1), ShardId(0), 0, 10, 1 << 20).unwrap();
    let accept = proto::AcceptTransfers {
        source_shard: 1,
        settled_below: 0,
        transfers,
    };
    let Kind::Transferred(proto::Transferred { below, gone }) =
        cluster.run(0, Operation::AcceptTransfers(accept))
    else {
        panic!("the transfers were rejected");
    };
    cluster.run(
        1,
        Operation::TruncateOutbox(proto::TruncateOutbox {
            target_shard: 0,
            below,
            gone,
        }),
    );
}

/// Replaces one group of `cluster` with its state in `earlier`.
fn rewind(cluster: &Cluster, group: u32, earlier: &Cluster) {
    let (start, end) = (group.to_be_bytes(), (group + 1).to_be_bytes());
    let mut txn = Overlay::new(&cluster.store);
    let mut rows = cluster.store.scan(&start..&end).unwrap();
    while let Some((key, _)) = rows.next().unwrap() {
        txn.delete(key);
    }
    for piece in earlier.pieces(group) {
        for row in chunk::decode(piece.contents).unwrap() {
            txn.put_bytes([&start, &row.key[..]].concat(), row.value);
        }
    }
    txn.commit().unwrap();
}

fn repair(cluster: &Cluster) -> Effects {
    repair_without(cluster, &BTreeSet::new())
}

fn repair_without(cluster: &Cluster, missing: &BTreeSet<ShardId>) -> Effects {
    let plan = plan(&cluster.outline(), missing);
    let mut txn = Overlay::new(&cluster.store);
    let mut meta = Meta::open(&txn).unwrap();
    for repair in &plan.meta {
        meta.repair(&mut txn, repair).unwrap();
    }
    txn.commit().unwrap();
    for (shard, repair) in &plan.shards {
        let mut txn = Overlay::new(&cluster.store);
        cluster.shard(shard.0).repair(&mut txn, repair).unwrap();
        txn.commit().unwrap();
    }
    cluster.verify(|_| true).unwrap();
    plan.effects
}

#[test]
fn groups_from_one_moment_lose_nothing() {
    let mut cluster = cluster();
    dead_letter(&mut cluster, "pending");
    assert_eq!(repair(&cluster), Effects::default());
    relay(&mut cluster);
    assert_eq!(cluster.stored(0), 1);
}

#[test]
fn a_target_that_missed_transfers_accepts_later_ones() {
    let mut cluster = cluster();
    let earlier = cluster.fork();
    dead_letter(&mut cluster, "lost");
    relay(&mut cluster);
    dead_letter(&mut cluster, "pending");
    rewind(&cluster, 1, &earlier);
    assert!(cluster.verify(|_| true).is_err());
    assert_eq!(repair(&cluster).lost_transfers, 1);
    relay(&mut cluster);
    assert_eq!(cluster.stored(0), 1);
}

#[test]
fn a_source_that_missed_transfers_does_not_reuse_their_numbers() {
    let mut cluster = cluster();
    dead_letter(&mut cluster, "first");
    let earlier = cluster.fork();
    dead_letter(&mut cluster, "second");
    relay(&mut cluster);
    rewind(&cluster, 2, &earlier);
    assert_eq!(repair(&cluster).duplicated_transfers, 1);
    dead_letter(&mut cluster, "third");
    relay(&mut cluster);
    assert_eq!(cluster.stored(0), 3);
}

#[test]
fn a_queue_that_only_a_shard_knows_gets_a_name() {
    let mut cluster = cluster();
    cluster.configure(
        1,
        3,
        proto::QueueSettings {
            fifo: true,
            ..Default::default()
        },
    );
    cluster.send(1, 3, &["orphan"]);
    let arn = "arn:aws:sqs:us-east-1:000000000000:salvaged-queue-3.fifo";
    assert_eq!(repair(&cluster).adopted_queues[0].to_string(), arn);
    let outline = cluster.outline();
    let counts = outline.queue_counts().pop().unwrap();
    assert_eq!((counts.id, &*counts.arn, counts.visible), (3, arn, 1));
    assert!(outline.next_queue_id > 3);
}

#[test]
fn the_metadata_overtakes_versions_and_purges_that_only_a_shard_has() {
    let mut cluster = cluster();
    let settings = cluster.summary(1).queues[&QueueId(1)].settings.clone();
    cluster.run(
        1,
        Operation::Configure(proto::Configure {
            queue: 1,
            version: 5,
            settings,
        }),
    );
    cluster.run(
        1,
        Operation::Purge(proto::Purge {
            queue: 1,
            purge_id: 2,
        }),
    );
    cluster.send(1, 1, &["after the purge"]);
    repair(&cluster);
    let queue = &cluster.outline().queues[&QueueId(1)];
    assert_eq!(
        (queue.info.version, queue.purge_id, cluster.stored(1)),
        (6, 2, 1)
    );
}

#[test]
fn purges_and_deletions_that_one_group_missed_are_completed() {
    let mut cluster = cluster();
    cluster.send(1, 1, &["purged"]);
    cluster.send(0, 2, &["deleted"]);
    let mut dropped = cluster.fork();
    let (queue, request_id) = (QueueId(1), RequestId([1; 16]));
    cluster.meta(Command::Purge(Purge {
        queue,
        request_id,
        allows_recent_purge: true,
    }));
    cluster.meta(Command::DeleteQueue(DeleteQueue { queue: QueueId(2) }));
    repair(&cluster);
    assert_eq!((cluster.stored(0), cluster.stored(1)), (0, 0));

    dropped.run(0, Operation::Drop(proto::Drop { queue: 2 }));
    repair(&dropped);
    assert_eq!(
        Vec::from_iter(dropped.outline().queues.into_keys()),
        [QueueId(1)]
    );
    assert_eq!(dropped.stored(1), 1);
}

fn send_to_partition(cluster: &mut Cluster, shard: u16, queue: u64, index: u32) {
    cluster.configure(shard, queue, Default::default());
    let send = proto::Send {
        partition: Some(proto::Partition { queue, index }),
        version: 1,
        messages: vec![proto::NewMessage {
            id: vec![7; 16].into(),
            ..Default::default()
        }],
    };
    cluster.run(shard, Operation::Send(send));
}

fn shards_of(cluster: &Cluster, queue: u64) -> Vec<u16> {
    let outline = cluster.outline();
    let partitions = outline.queues[&QueueId(queue)].info.partitions(2);
    partitions.map(|partition| partition.shard.0).collect()
}

#[test]
fn an_adopted_queue_stays_on_its_shards() {
    let mut cluster = cluster();
    // The formula would put the first partition of queue 3 on shard 1.
    send_to_partition(&mut cluster, 0, 3, 0);
    repair(&cluster);
    assert_eq!(shards_of(&cluster, 3), [0]);
}

#[test]
fn the_metadata_learns_of_partitions_and_shards_that_were_added_later() {
    let mut cluster = cluster();
    send_to_partition(&mut cluster, 3, 1, 2);
    let mut txn = Overlay::new(&cluster.store);
    let mut meta = Meta::open(&txn).unwrap();
    meta.repair(&mut txn, &Repair::CountShards(4)).unwrap();
    txn.commit().unwrap();
    let error = cluster.verify(|_| true).unwrap_err().to_string();
    assert!(error.contains("shard 3 holds partition 2"), "{error}");
    repair(&cluster);
    assert_eq!(shards_of(&cluster, 1), [1, 0, 3]);
    assert!(cluster.outline().needs_placement());
}

#[test]
fn a_missing_shard_starts_empty_and_its_queues_are_reported() {
    let mut cluster = cluster();
    dead_letter(&mut cluster, "lost with the shard");
    relay(&mut cluster);
    dead_letter(&mut cluster, "pending");
    rewind(&cluster, 1, &Cluster::new(1, START_MS));
    let effects = repair_without(&cluster, &[ShardId(0)].into());
    let names = effects.incomplete_queues.iter().map(|it| it.name.as_str());
    assert_eq!(Vec::from_iter(names), ["dead"]);
    assert_eq!(effects.lost_transfers, 0);
    cluster.configure(0, 2, Default::default());
    relay(&mut cluster);
    assert_eq!(cluster.stored(0), 1);
}
