//! Counts the messages in all shards by their KMS data key.
//!
//! An operator relies on the result to destroy a KMS key, so a scan counts as complete only if it
//! has covered every shard.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::time::Duration;

use futures::future::join_all;
use squorum_proto::gateway::{DataKeyScan, DataKeyUse, ReplicaTopic, TransferMark};
use squorum_queue::backup::Summary;
use squorum_queue::scan_envelopes;
use squorum_store::{Store, StoreError, View};
use squorum_types::{NodeId, ShardId};
use tokio::time::{Instant, timeout_at};

use crate::encryption::kms_data_key_of;
use crate::operations::Gateway;
use crate::replica_reads::Queries;

/// Maximum time that a node spends on scanning its replicas.
const SCAN_TIMEOUT: Duration = Duration::from_secs(6);
/// Maximum time for all scans of a request together.
const TOTAL_TIMEOUT: Duration = Duration::from_secs(8);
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

impl<S: Store> Gateway<S> {
    /// Counts how many messages are encrypted with each KMS data key, and also returns whether every
    /// message was scanned.
    pub(super) async fn count_data_keys(&self) -> (BTreeMap<String, u64>, bool) {
        let deadline = Instant::now() + TOTAL_TIMEOUT;
        let is_placed = self.cluster.membership.get().placement.is_some();
        let nodes = match is_placed {
            true => self.shard_leaders().await,
            false => self
                .all_shards()
                .map(|it| (it, self.cluster.view.node()))
                .collect(),
        };
        let mut scans = self.scan_shards(nodes.iter(), deadline).await;
        let overtaken = overtaken(&scans);
        let again = nodes.iter().filter(|(shard, _)| overtaken.contains(shard));
        let mut later = self.scan_shards(again, deadline).await;
        for shard in overtaken {
            let scan = scans.entry(shard).or_default();
            merge(scan, later.remove(&shard).unwrap_or_default());
        }

        let mut counts = BTreeMap::new();
        for key in scans.values().flat_map(|scan| &scan.keys) {
            *counts.entry(key.name.clone()).or_default() += key.messages;
        }
        let is_scanned = |shard| scans.get(&shard).is_some_and(|scan| scan.is_complete);
        let is_current = is_placed || !self.disks.standby.is_on();
        (counts, is_current && self.all_shards().all(is_scanned))
    }

    async fn scan_shards(
        &self,
        nodes: impl Iterator<Item = (&ShardId, &NodeId)>,
        deadline: Instant,
    ) -> Scans {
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

/// Returns the shards that received a message after they were scanned, which its source no longer
/// had when that was scanned. Neither scan has seen such a message.
fn overtaken(scans: &Scans) -> BTreeSet<ShardId> {
    let mut overtaken = BTreeSet::new();
    for (source, sender) in scans {
        for (target, receiver) in scans {
            let number = |marks: &[TransferMark], shard: &ShardId| {
                let mark = marks.iter().find(|mark| mark.shard == u32::from(shard.0));
                mark.map_or(1, |mark| mark.number)
            };
            if number(&receiver.inboxes, source) < number(&sender.outboxes, target) {
                overtaken.insert(*target);
            }
        }
    }
    overtaken
}

/// Adds a later scan of the same shard. Each key keeps the higher of its two counts.
fn merge(scan: &mut DataKeyScan, later: DataKeyScan) {
    let mut counts = BTreeMap::<String, u64>::new();
    for DataKeyUse { name, messages } in scan.keys.drain(..).chain(later.keys) {
        let count = counts.entry(name).or_default();
        *count = messages.max(*count);
    }
    let keys = counts.into_iter();
    scan.keys = keys
        .map(|(name, messages)| DataKeyUse { name, messages })
        .collect();
    scan.is_complete &= later.is_complete;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shard_is_scanned_again_if_a_transfer_escaped_both_scans() {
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
        assert_eq!(overtaken(&scans(5, 4)), [ShardId(1)].into());
        assert_eq!(overtaken(&scans(5, 5)), [].into());
        assert_eq!(overtaken(&scans(5, 6)), [].into());
    }

    #[test]
    fn a_second_scan_adds_keys_and_must_be_complete_too() {
        let scan = |keys: &[(&str, u64)], is_complete| DataKeyScan {
            keys: keys
                .iter()
                .map(|&(name, messages)| DataKeyUse {
                    name: name.to_owned(),
                    messages,
                })
                .collect(),
            is_complete,
            ..DataKeyScan::default()
        };
        let mut first = scan(&[("a", 2), ("b", 5)], true);
        merge(&mut first, scan(&[("b", 3), ("c", 1)], false));
        assert_eq!(first, scan(&[("a", 2), ("b", 5), ("c", 1)], false));
    }
}
