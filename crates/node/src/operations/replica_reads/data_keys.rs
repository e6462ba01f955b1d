//! Counts the messages in a local replica by their KMS data key.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::time::Duration;

use squorum_proto::gateway::{DataKeyScan, DataKeyUse, TransferMark};
use squorum_queue::backup::Summary;
use squorum_queue::scan_envelopes;
use squorum_store::stub::is_stub;
use squorum_store::{StoreError, View};
use squorum_types::ShardId;

use crate::encryption::kms_data_keys_of;

/// Maximum time that a node spends on scanning its replicas.
const SCAN_TIMEOUT: Duration = Duration::from_secs(6);
const DATA_KEYS_MAX: usize = 4096;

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
        let (mut counts, mut has_stub) = (BTreeMap::new(), false);
        let scanned = scan_envelopes(view, shard, |envelope| {
            // A stub does not show which key its body needs once it has been repaired.
            has_stub |= is_stub(&envelope);
            for name in kms_data_keys_of(envelope) {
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
            is_complete: scanned.is_continue() && !has_stub,
            outboxes: outboxes.iter().map(|(to, it)| mark(to, it.start)).collect(),
            inboxes: inboxes
                .iter()
                .map(|(from, it)| mark(from, it.next_number))
                .collect(),
        })
    }
}
