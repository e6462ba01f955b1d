//! Counts the messages in all shards by their KMS data key.
//!
//! An operator relies on the result to destroy a KMS key, so a scan counts as complete only if it
//! has covered every shard.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use squorum_node::operations::replica_reads::Queries;
use squorum_proto::gateway::{DataKeyScan, ReplicaTopic, TransferMark};
use squorum_types::{NodeId, ShardId};
use tokio::time::{Instant, timeout_at};

use super::Administration;

/// Maximum time for all scans of a request together.
const TOTAL_TIMEOUT: Duration = Duration::from_secs(8);
/// Maximum number of attempts to scan all shards without missing a transfer between them.
const ATTEMPTS_MAX: usize = 8;

type Scans = BTreeMap<ShardId, DataKeyScan>;

impl Administration {
    /// Counts how many messages are encrypted with each KMS data key, and also returns whether every
    /// message was scanned.
    pub(super) async fn count_data_keys(&self) -> (BTreeMap<String, u64>, bool) {
        let deadline = Instant::now() + TOTAL_TIMEOUT;
        let nodes = self.node.gateway().shard_leaders().await;
        let mut scans = self.scan_shards(&nodes, deadline).await;
        let mut earlier = Scans::new();
        // Scanning only the target again is not enough, because the message may have moved on.
        for _ in 1..ATTEMPTS_MAX {
            if !has_missed_transfer(&scans, &earlier) {
                break;
            }
            let again = self.scan_shards(&nodes, deadline).await;
            if again.len() < scans.len() {
                break;
            }
            earlier = std::mem::replace(&mut scans, again);
        }

        let mut counts = BTreeMap::new();
        for key in scans.values().flat_map(|scan| &scan.keys) {
            *counts.entry(key.name.clone()).or_default() += key.messages;
        }
        let is_scanned = |shard| scans.get(&shard).is_some_and(|scan| scan.is_complete);
        let is_complete = self.node.gateway().all_shards().all(is_scanned)
            && !has_missed_transfer(&scans, &earlier);
        (counts, is_complete)
    }

    async fn scan_shards(&self, nodes: &BTreeMap<ShardId, NodeId>, deadline: Instant) -> Scans {
        let mut by_node = BTreeMap::<NodeId, Queries>::new();
        for (shard, node) in nodes {
            by_node.entry(*node).or_default().insert(*shard, Vec::new());
        }
        let reads = by_node.into_iter().map(|(node, queries)| {
            timeout_at(
                deadline,
                self.node
                    .gateway()
                    .read_node(node, ReplicaTopic::DataKeys, queries, deadline),
            )
        });
        let reports = join_all(reads)
            .await
            .into_iter()
            .flatten()
            .flatten()
            .flatten();
        reports
            .filter_map(|(shard, it)| Some((shard, it.data_keys?)))
            .collect()
    }
}

/// Returns `true` if a shard received a message after it was scanned, which the source no longer had
/// when that was scanned. Neither scan has seen such a message.
///
/// The recovery of a shard also leaves gaps in the transfer numbers. A gap hides no message if
/// nothing has left the outbox since the `earlier` scans, which must have ended before `scans` began.
fn has_missed_transfer(scans: &Scans, earlier: &Scans) -> bool {
    let number = |marks: &[TransferMark], shard: &ShardId| {
        let mark = marks.iter().find(|mark| mark.shard == u32::from(shard.0));
        mark.map_or(1, |mark| mark.number)
    };
    scans.iter().any(|(source, sender)| {
        scans.iter().any(|(target, receiver)| {
            let first_pending = number(&sender.outboxes, target);
            let before = earlier.get(source).map(|it| number(&it.outboxes, target));
            number(&receiver.inboxes, source) < first_pending && before != Some(first_pending)
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_transfer_that_escaped_both_scans_is_detected() {
        let scans = |first_pending, expected| {
            let source = DataKeyScan {
                outboxes: vec![TransferMark {
                    shard: 1,
                    number: first_pending,
                }],
                ..DataKeyScan::default()
            };
            let target = DataKeyScan {
                inboxes: vec![TransferMark {
                    shard: 0,
                    number: expected,
                }],
                ..DataKeyScan::default()
            };
            Scans::from([(ShardId(0), source), (ShardId(1), target)])
        };
        assert!(has_missed_transfer(&scans(5, 4), &Scans::new()));
        assert!(!has_missed_transfer(&scans(5, 5), &Scans::new()));
        assert!(!has_missed_transfer(&scans(5, 6), &Scans::new()));

        let recovered = scans(1 << 40, 4);
        assert!(!has_missed_transfer(&recovered, &recovered));
        assert!(has_missed_transfer(&scans((1 << 40) + 1, 4), &recovered));
    }
}
