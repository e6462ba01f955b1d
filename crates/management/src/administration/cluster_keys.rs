//! Lists and rotates the cluster's internal keys, such as the key that signs receipt handles.

use std::collections::BTreeSet;

use squorum_identities::cluster_keys::{self, KeyPurpose, RotationError, activate, stage};
use squorum_identities::exposure::is_always_encrypted;
use squorum_proto::identity::{ClusterKey, KeyRing};
use squorum_records::{Change, RecordError, Records, TypedRecords};
use squorum_topics::Signer;
use squorum_types::Timestamp;

use super::Administration;

/// One phase of a key rotation, either [`stage`] or [`activate`].
type Step = fn(&mut KeyRing, KeyPurpose, &ClusterKey, bool, Timestamp) -> Result<(), RotationError>;

/// Describes a cluster key that is still valid, without revealing the key itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClusterKeyInfo {
    pub purpose: KeyPurpose,
    pub number: u32,
    pub is_current: bool,
    pub expires_at: Option<Timestamp>,
}

impl Administration {
    /// Returns the cluster keys that are still valid. Fails if this node does not have the master
    /// key.
    pub fn cluster_keys(&self) -> Result<Vec<ClusterKeyInfo>, RecordError> {
        let (node, mut keys) = (&self.node, Vec::new());
        for purpose in KeyPurpose::ALL {
            let ring = node.cluster_keys.key_ring(purpose)?.value;
            let valid = cluster_keys::valid_keys(&ring, node.records.now());
            keys.extend(valid.map(|key| ClusterKeyInfo {
                purpose,
                number: key.number,
                is_current: ring.keys.last() == Some(key),
                expires_at: (key.expires_at_ms > 0).then_some(Timestamp(key.expires_at_ms)),
            }));
        }
        Ok(keys)
    }

    /// Atomically rotates the keys for all `purposes`. If `revoke` is set, the previous keys are no
    /// longer accepted by the time this method returns.
    pub async fn rotate_cluster_keys(
        &self,
        purposes: &BTreeSet<KeyPurpose>,
        revoke: bool,
    ) -> Result<(), RotationError> {
        let node = &self.node;
        let mut keys = Vec::new();
        for purpose in purposes {
            keys.push((*purpose, self.generate_key(*purpose).await?));
        }
        let plan = |step: Step| {
            let mut change = Change::default();
            for (purpose, key) in &keys {
                let mut ring = node.cluster_keys.key_ring(*purpose)?;
                step(&mut ring.value, *purpose, key, revoke, node.records.now())?;
                change = change.put(&purpose.record_key(), &ring);
            }
            Ok::<_, RotationError>((change, ()))
        };
        node.records.update(|| plan(stage)).await?;
        node.records.await_propagation().await?;
        node.records.update(|| plan(activate)).await?;
        if revoke {
            node.records.await_propagation().await?;
        }
        let names: Vec<_> = purposes.iter().copied().map(purpose_name).collect();
        tracing::info!(purposes = names.join(","), revoke, "rotated cluster keys");
        Ok(())
    }

    async fn generate_key(&self, purpose: KeyPurpose) -> Result<ClusterKey, RecordError> {
        let node = &*self.node;
        let mut key = ClusterKey {
            is_always_encrypted: is_always_encrypted(&*node.records)?,
            ..ClusterKey::default()
        };
        if purpose == KeyPurpose::Sns {
            let generated = tokio::task::spawn_blocking(Signer::generate).await;
            let generated = generated.map_err(failed)?.map_err(failed)?;
            (key.secret, key.certificate) = (generated.private_key, generated.certificate);
        } else {
            key.secret = cluster_keys::random_secret(node.records.entropy());
        }
        Ok(key)
    }
}

fn purpose_name(purpose: KeyPurpose) -> &'static str {
    match purpose {
        KeyPurpose::Session => "session",
        KeyPurpose::ReceiptHandle => "receipt-handle",
        KeyPurpose::Sns => "sns",
        KeyPurpose::Deduplication => "deduplication",
    }
}

pub(super) fn failed(error: impl std::fmt::Display) -> RecordError {
    RecordError::Internal {
        reason: error.to_string(),
    }
}
