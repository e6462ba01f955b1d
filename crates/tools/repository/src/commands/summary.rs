//! The description of a backup that every command prints.

use indicatif::{HumanBytes, HumanCount};
use serde::{Deserialize, Serialize};
use squorum_backup::{Manifest, manifest};
use squorum_types::Timestamp;
use squorum_types::calendar::iso_8601;

use crate::BackupId;

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Summary {
    pub(super) id: String,
    pub(super) taken_at: String,
    pub(super) cluster_id: String,
    pub(super) is_salvaged: bool,
    version: String,
    feature_level: u32,
    /// Number of shards that the cluster was bootstrapped with.
    shards: usize,
    added_shards: usize,
    pub(super) queues: usize,
    pub(super) messages: u64,
    pub(super) bytes: u64,
    pub(super) master_keys: Vec<String>,
}

impl Summary {
    pub(super) fn new(id: &BackupId, manifest: &Manifest) -> Summary {
        Summary {
            id: id.to_string(),
            taken_at: iso_8601(Timestamp(manifest.taken_at_ms).to_utc_or_epoch()),
            cluster_id: hex::encode(&manifest.cluster_id),
            is_salvaged: manifest.is_salvaged,
            version: manifest.version.clone(),
            feature_level: manifest.feature_level,
            shards: (manifest.groups.len() - 1).saturating_sub(manifest.added_shard_count as usize),
            added_shards: manifest.added_shard_count as usize,
            queues: manifest.queues.len(),
            messages: manifest::messages(manifest),
            bytes: manifest::bytes(manifest),
            master_keys: manifest.master_keys.clone(),
        }
    }

    /// Describes the contents, as in `1,200 messages in 3 queues (1.20 MiB)`.
    pub(super) fn contents(&self) -> String {
        let (messages, queues) = (
            count(self.messages, "message"),
            count(self.queues as u64, "queue"),
        );
        format!("{messages} in {queues} ({})", HumanBytes(self.bytes))
    }

    /// Explains what is needed to restore the backup, or how it must be protected.
    pub(super) fn encryption_advice(&self) -> String {
        match &self.master_keys[..] {
            [] => "The backup is not encrypted. It contains the messages and any access keys."
                .to_owned(),
            [key] => format!("Restoring it requires the master key {key}."),
            keys => format!("Restoring it requires the master keys {}.", keys.join(", ")),
        }
    }
}

/// Formats a number with separators, followed by a noun in the matching form.
pub(super) fn count(number: u64, noun: &str) -> String {
    format!(
        "{} {noun}{}",
        HumanCount(number),
        if number == 1 { "" } else { "s" }
    )
}
