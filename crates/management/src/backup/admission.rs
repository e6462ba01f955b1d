//! Checks that the cluster can accept a backup, before a restore changes anything.

use bytes::Bytes;
use squorum_aws_client::kms::KmsError;
use squorum_encryption::MasterKeyRing;
use squorum_meta::SHARDS_MAX;
use squorum_meta::command::RESTORED_BYTES_MAX;
use squorum_node::shards::feature_levels;
use squorum_proto::gateway::ReplicaTopic;
use squorum_types::{GroupId, NodeId};

use super::{BackupError, Backups};

/// The properties of a backup that a cluster checks before it accepts it.
#[derive(Clone, Debug)]
pub struct RestorePlan {
    /// Identifies the backup. An unfinished restore with the same value is resumed.
    pub backup: String,
    pub feature_level: u32,
    /// Number of shards that the original cluster was bootstrapped with.
    pub shard_count: u16,
    /// Number of shards that it added later.
    pub added_shard_count: u16,
    pub bytes: u64,
    pub metadata_bytes: u64,
    /// The names of the master keys that the backup needs.
    pub master_keys: Vec<String>,
    pub wrapped_keys: Vec<WrappedKey>,
    /// The cluster ID that the KMS requires in order to unwrap `wrapped_keys`.
    pub kms_cluster_id: String,
}

impl RestorePlan {
    pub(super) fn total_shard_count(&self) -> u16 {
        self.shard_count.saturating_add(self.added_shard_count)
    }
}

/// A master key that a KMS has encrypted.
#[derive(Clone, Debug)]
pub struct WrappedKey {
    pub id: String,
    pub ciphertext: Bytes,
}

pub(super) fn not_empty() -> BackupError {
    let reason = "the cluster has already held messages or schedules from clients, so it cannot be \
                  restored; start a new cluster with empty data directories, and restore into that";
    BackupError::Rejected(reason.to_owned())
}

impl Backups {
    pub(super) fn check_compatible(&self, plan: &RestorePlan) -> Result<(), BackupError> {
        let node = &self.node;
        let levels = feature_levels(self.node.feature_level, &node.meta, &node.shards);
        let needed = plan.feature_level;
        let shard_count = self.node.shard_count;
        let reason = if needed > levels.supported {
            format!("the backup needs feature level {needed}; upgrade the nodes to a newer version")
        } else if needed > levels.meta {
            format!(
                "restoring needs feature level {needed}, but the cluster is at level {}; upgrade \
                 every node and run `squorum upgrade finish`",
                levels.meta
            )
        } else if needed > levels.lowest {
            let reason = format!("the shards have not reached feature level {needed} yet");
            return Err(BackupError::Unavailable(reason));
        } else if plan.shard_count != shard_count {
            let initially = if plan.added_shard_count > 0 {
                " from its bootstrap"
            } else {
                ""
            };
            format!(
                "the backup has {0} shards{initially}, but the cluster has {shard_count}; create a \
                 new cluster with --shards {0}",
                plan.shard_count
            )
        } else if plan.added_shard_count > 0 && plan.total_shard_count() > SHARDS_MAX {
            format!("the backup has more than {SHARDS_MAX} shards")
        } else if plan.metadata_bytes > RESTORED_BYTES_MAX {
            let limit_mib = RESTORED_BYTES_MAX >> 20;
            format!("the backup's metadata exceeds the limit of {limit_mib} MiB")
        } else {
            return Ok(());
        };
        Err(BackupError::Rejected(reason))
    }

    /// Checks one replica of each shard, so that a mistaken restore normally does not interrupt
    /// clients. Each shard checks again when it is closed.
    pub(super) async fn check_empty(&self) -> Result<(), BackupError> {
        let node = &self.node;
        let reports = node.gateway().read_all_shards(ReplicaTopic::Usage).await;
        if reports.values().any(|report| report.has_held_messages) {
            return Err(not_empty());
        }
        let mut open = node
            .gateway()
            .all_shards()
            .filter(|it| node.gateway().is_shard_open(*it));
        match open
            .find(|shard| !reports.contains_key(shard))
            .map(GroupId::for_shard)
        {
            Some(group) => Err(BackupError::Unavailable(format!(
                "no replica of {group} responded"
            ))),
            None => Ok(()),
        }
    }

    /// Checks that every reachable member has the backup's master keys, or can get them from a KMS.
    pub(super) async fn check_keys(&self, plan: &RestorePlan) -> Result<(), BackupError> {
        let unwrapped = self.unwrap_keys(plan).await?.keys();
        let node = &self.node;
        let own_keys = node.records.master_keys().unwrap_or_default();
        let own_names = Vec::from_iter(own_keys.names().map(str::to_owned));
        let own = (
            node.view.node(),
            own_names,
            node.encryptor.kms_options.is_some(),
        );
        let members = node.membership.get();
        let reports = members
            .active()
            .filter_map(|member| node.view.report(member));
        let others = reports.filter(|it| it.node != own.0);
        let others = others.map(|it| {
            (
                it.node,
                it.master_keys.clone(),
                !it.encryption.kms_key.is_empty(),
            )
        });
        for (node, names, has_kms) in [own.clone()].into_iter().chain(others) {
            for name in &plan.master_keys {
                match unwrapped.names().any(|it| it == name) {
                    true if !has_kms => return Err(lacks_kms(node)),
                    false if !names.contains(name) => {
                        return Err(BackupError::Rejected(format!(
                            "the backup is encrypted with the master key {name}, which node {node} \
                             does not have; start every node with a --master-key-file that \
                             contains it"
                        )));
                    }
                    _ => {}
                }
            }
        }
        Ok(())
    }

    async fn unwrap_keys(&self, plan: &RestorePlan) -> Result<MasterKeyRing, BackupError> {
        let (node, ring) = (&self.node, MasterKeyRing::default());
        for WrappedKey { id, ciphertext } in &plan.wrapped_keys {
            let options = node.encryptor.kms_options.as_ref();
            let kms = &options.ok_or_else(|| lacks_kms(node.view.node()))?.kms;
            let decrypted = kms.decrypt(ciphertext, &plan.kms_cluster_id).await;
            let decrypted = decrypted.map_err(|error| {
                let reason =
                    format!("the KMS cannot decrypt the backup's master key {id}: {error}");
                match error {
                    KmsError::Unavailable(_) => BackupError::Unavailable(reason),
                    KmsError::Rejected(_) => BackupError::Rejected(reason),
                }
            })?;
            ring.add(id, &decrypted.key);
        }
        Ok(ring)
    }
}

fn lacks_kms(node: NodeId) -> BackupError {
    BackupError::Rejected(format!(
        "the backup's master key is protected by a KMS, which node {node} does not use; start \
         every node with the --kms-endpoint and --kms-key of the original cluster"
    ))
}
