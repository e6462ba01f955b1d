//! Counts the messages in all shards by their KMS data key.
//!
//! An operator relies on the result to destroy a KMS key, so a scan counts as complete only if it
//! has covered every shard.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::time::Duration;

use futures::future::join_all;
use squorum_proto::gateway::{DataKeyScan, DataKeyUse, ReplicaTopic, TransferMark};
use squorum_queue::backup::Summary;
use squorum_queue::scan_envelopes;
use squorum_store::{StoreError, View};
use squorum_types::{NodeId, ShardId};
use tokio::time::{Instant, timeout_at};

use crate::encryption::kms_data_key_of;
use crate::operations::Gateway;
use crate::replica_reads::Queries;

/// Maximum time that a node spends on scanning its replicas.
const SCAN_TIMEOUT: Duration = Duration::from_secs(6);
/// Maximum time for all scans of a request together.
const TOTAL_TIMEOUT: Duration = Duration::from_secs(8);
/// Maximum number of attempts to scan all shards without missing a transfer between them.
const ATTEMPTS_MAX: usize = 8;
const DATA_KEYS_MAX: usize = 4096;

type Scans = BTreeMap<ShardId, DataKeyScan>;

/// Scans local replicas, within limits that they share.
#[derive(Debug, Default)]
pub(crate) struct DataKeyScanner {
    started_at: Option<std::time::Instant>,
}

impl DataKeyScanner {
    /// Scans one replica. This function performs blocking I/O.
    pub(crate) fn scan(
        &mut self,
        view: &impl View,
        shard: ShardId,
    ) -> Result<DataKeyScan, StoreError> {
        let started_at = *self.started_at.get_or_insert_with(std::time::Instant::now);
        let mut counts = BTreeMap::new();
        let scanned = scan_envelopes(view, shard, |envelope| {
            if let Some(name) = kms_data_key_of(envelope) {
                *counts.entry(name).or_default() += 1;
            }
            match counts.len() < DATA_KEYS_MAX && started_at.elapsed() < SCAN_TIMEOUT {
                true => ControlFlow::Continue(()),
                false => ControlFlow::Break(()),
            }
        })?;
        let Summary {
            outboxes, inboxes, ..
        } = Summary::read(view, shard)?;
        let mark = |shard: &ShardId, number| TransferMark {
            shard: shard.0.into(),
            number,
        };
        let keys = counts.into_iter();
        Ok(DataKeyScan {
            keys: keys
                .map(|(name, messages)| DataKeyUse { name, messages })
                .collect(),
            is_complete: scanned.is_continue(),
            outboxes: outboxes.iter().map(|(to, it)| mark(to, it.start)).collect(),
            inboxes: inboxes
                .iter()
                .map(|(from, it)| mark(from, it.next_number))
                .collect(),
        })
    }
}

impl Gateway {
    /// Counts how many messages are encrypted with each KMS data key, and also returns whether every
    /// message was scanned.
    pub(super) async fn count_data_keys(&self) -> (BTreeMap<String, u64>, bool) {
        let deadline = Instant::now() + TOTAL_TIMEOUT;
        let scans_leaders = self.cluster.membership.get().policy().reads_remote_replicas;
        let nodes = match scans_leaders {
            true => self.shard_leaders().await,
            false => self
                .all_shards()
                .map(|it| (it, self.cluster.view.node()))
                .collect(),
        };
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
            let previous = std::mem::replace(&mut scans, again);
            // In a scan of the local replicas, a gap that persists may mean
            // that the target's replica is lagging, so it must not be accepted.
            if scans_leaders {
                earlier = previous;
            }
        }

        let mut counts = BTreeMap::new();
        for key in scans.values().flat_map(|scan| &scan.keys) {
            *counts.entry(key.name.clone()).or_default() += key.messages;
        }
        let is_scanned = |shard| scans.get(&shard).is_some_and(|scan| scan.is_complete);
        let is_current = scans_leaders || !self.disks.standby.is_on();
        let is_complete =
            self.all_shards().all(is_scanned) && !has_missed_transfer(&scans, &earlier);
        (counts, is_current && is_complete)
    }

    async fn scan_shards(&self, nodes: &BTreeMap<ShardId, NodeId>, deadline: Instant) -> Scans {
        let mut by_node = BTreeMap::<NodeId, Queries>::new();
        for (shard, node) in nodes {
            by_node.entry(*node).or_default().insert(*shard, Vec::new());
        }
        let reads = by_node.into_iter().map(|(node, queries)| {
            timeout_at(
                deadline,
                self.read_node(node, ReplicaTopic::DataKeys, queries, deadline),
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
