//! The description of a backup that every command prints.

use indicatif::{HumanBytes, HumanCount};
use serde::{Deserialize, Serialize};
use squorum_backup::{Manifest, manifest};
use squorum_types::Timestamp;

use crate::BackupId;

/// Maximum number of damaged messages that a warning names.
const NAMED_MAX: usize = 20;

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
    /// Number of messages whose bodies are missing. They are included in `messages`.
    pub(super) damaged_message_count: u64,
    damaged_messages: Vec<DamagedMessage>,
}

#[derive(Debug, Serialize, Deserialize)]
struct DamagedMessage {
    queue_arn: String,
    message_id: String,
    group_id: Option<String>,
    sent_at_ms: u64,
}

impl Summary {
    pub(super) fn new(id: &BackupId, manifest: &Manifest) -> Summary {
        Summary {
            id: id.to_string(),
            taken_at: Timestamp(manifest.taken_at_ms).iso_8601(),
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
            damaged_message_count: manifest::stubs(manifest),
            damaged_messages: Vec::from_iter(manifest.damaged_messages.iter().map(|it| {
                DamagedMessage {
                    queue_arn: it.queue_arn.clone(),
                    message_id: it.id.clone(),
                    group_id: Some(it.group_id.clone()).filter(|group| !group.is_empty()),
                    sent_at_ms: it.sent_at_ms,
                }
            })),
        }
    }

    /// Returns complete lines that name the messages whose bodies are missing, if there are any.
    pub(super) fn damage_warning(&self) -> String {
        if self.damaged_message_count == 0 {
            return String::new();
        }
        let named = self.damaged_messages.iter().take(NAMED_MAX);
        let named = named.map(|it| format!("  {} in {}\n", it.message_id, it.queue_arn));
        let more = match self.damaged_message_count > NAMED_MAX as u64 {
            true => "`squorum backup list --output json` names more of them.\n",
            false => "",
        };
        format!(
            "Warning: the backup lacks the content of {}, because no intact copy was found:\n{}{more}",
            count(self.damaged_message_count, "damaged message"),
            named.collect::<String>(),
        )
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
