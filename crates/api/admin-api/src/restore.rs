//! Types for the routes under `/restore`, through which `squorum backup restore` fills the cluster.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The response to `GET /restore`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RestoreStatus {
    /// The ID of this cluster.
    pub cluster_id: String,
    /// The ID of the backup that was most recently restored or is being restored, or null if there
    /// is none.
    pub backup: Option<String>,
    /// Whether that restore has yet to finish.
    pub is_in_progress: bool,
    /// Whether authentication is enabled in this cluster. A restore replaces this setting.
    pub is_authentication_enabled: bool,
}

/// The body of `POST /restore`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "step")]
pub enum RestoreStep {
    /// Checks that the cluster can accept the backup, and closes it to clients.
    Begin {
        /// Describes the backup.
        backup: BackupDescription,
    },
    /// Removes some of a group's old rows. Repeat this step until the group is prepared.
    Prepare {
        /// The number that `begin` returned.
        restore: u32,
        /// 0 for the metadata group, or the shard number plus 1.
        group: u32,
    },
    /// Completes a shard.
    FinishShard {
        /// The number that `begin` returned.
        restore: u32,
        /// The shard number plus 1.
        group: u32,
        /// Number of chunks that the shard must have loaded.
        chunks: u64,
        /// The shard's log clock at the moment of the backup.
        clock_ms: u64,
    },
    /// Replaces the metadata and opens the cluster to clients.
    Finish {
        /// The number that `begin` returned.
        restore: u32,
        /// Number of chunks that the metadata group must have loaded.
        chunks: u64,
    },
}

/// The properties of a backup that a cluster checks before it accepts it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BackupDescription {
    /// The ID of the backup. An unfinished restore with the same ID is resumed.
    pub id: String,
    /// The feature level of the original cluster.
    pub feature_level: u32,
    /// Number of shards that the original cluster was bootstrapped with.
    pub shards: u16,
    /// Number of shards that the original cluster added later. If this field is present, the
    /// cluster gets at least as many shards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub added_shards: Option<u16>,
    /// The total size of the chunks.
    pub bytes: u64,
    /// The size of the metadata group's chunks.
    pub metadata_bytes: u64,
    /// The names of the master keys that the backup needs.
    pub master_keys: Vec<String>,
    /// Those master keys that a KMS protects.
    pub wrapped_keys: Vec<WrappedMasterKey>,
    /// The cluster ID in the KMS encryption context of the wrapped keys.
    pub kms_cluster_id: String,
    /// Whether the backup has access keys, which a cluster accepts only if its peer ports are protected.
    #[serde(default)]
    pub has_access_keys: bool,
}

/// A master key that a KMS has encrypted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WrappedMasterKey {
    /// The ID of the master key.
    pub id: String,
    /// The encrypted key, in hexadecimal.
    pub ciphertext: String,
}

/// The response to the `begin` and `finish-shard` steps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RestoreNumber {
    /// Identifies the restore in later requests.
    pub restore: u32,
}

/// The response to the `prepare` step and to `POST /restore/chunk`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GroupProgress {
    /// Whether the group's old rows have been removed.
    pub is_prepared: bool,
    /// Number of chunks that the group has loaded. This is also the index of the next chunk.
    pub chunks: u64,
}

/// The response to the `finish` step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RestoreFinished {
    /// The access keys that exist in the restored cluster, up to a limit of 1,000.
    pub access_keys: Vec<RestoredAccessKey>,
}

/// An access key that a restore has brought back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RestoredAccessKey {
    /// The access key ID.
    pub id: String,
    /// The account that the key belongs to.
    pub account: String,
    /// The name of the user, or null for the account's root user.
    pub user: Option<String>,
}
