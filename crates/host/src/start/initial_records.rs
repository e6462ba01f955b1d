//! Builds the initial records of a new cluster: its root access keys, master key and key rings, and
//! the requirement of TLS between nodes.
//!
//! These records are included in the bootstrap command. A cluster that is configured for encryption
//! at rest therefore never stores a message or secret in plaintext, and it is not created until
//! encryption works.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::{ClusterRecord, ClusterView};
use squorum_encryption::{MasterKeyRing, MasterKeys};
use squorum_identities::cluster_keys::{KeyPurpose, new_encrypted_ring};
use squorum_meta::command::{ChangeRecords, RECORDS_PER_CHANGE_MAX};
use squorum_node::options::NodeOptions;
use squorum_node::records::{encrypt_row, is_secret};
use squorum_proto::identity::{EncryptionRecord, EncryptionStart, ServiceKeys};
use squorum_records::{Change, Record, RecordKey};
use squorum_types::{Clock, Entropy, Feature};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::workers::{require_peer_tls, service_key};

const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// During bootstrap, a node that has no master keys waits up to this long to find out whether any
/// of the other nodes have them.
const REPORTS_TIMEOUT: Duration = Duration::from_secs(1);
const REPORTS_PAUSE: Duration = Duration::from_millis(10);

pub(super) struct InitialRecords<'a> {
    pub(super) options: &'a NodeOptions,
    pub(super) record: &'a ClusterRecord,
    pub(super) view: &'a ClusterView,
    pub(super) clock: &'a dyn Clock,
    pub(super) entropy: &'a dyn Entropy,
    pub(super) progress: &'a watch::Sender<Option<String>>,
}

/// An error indicating that the initial records cannot be built yet.
///
/// The caller can retry immediately. By the time this error is returned, we have already reported
/// the reason in the startup progress and waited for the retry delay.
pub(super) struct NotYet;

impl InitialRecords<'_> {
    pub(super) async fn build(&self) -> Result<Option<ChangeRecords>, NotYet> {
        let root_keys = self.options.bootstrap_keys.as_ref();
        let mut root_keys = root_keys.map(|keys| keys.change.clone());
        // An empty node that has TLS accepts no plaintext, so all the other seeds have TLS too.
        if self.options.peer_tls.is_some()
            && !self.options.seeds.is_empty()
            && Feature::ClusterSecret.is_enabled_at(self.record.feature_level)
        {
            let required = require_peer_tls(self.clock.now()).puts.into_iter();
            let records = root_keys.get_or_insert_default();
            records
                .puts
                .extend(required.map(|(key, value)| (key, value.0)));
        }
        let built = match &self.options.master_keys {
            Some(ring) => self.build_encrypted(root_keys, ring).await.map(Some),
            None => self.check_others().await.map(|()| root_keys),
        };
        let reason = match built {
            Ok(Some(records)) if records.puts.len() > RECORDS_PER_CHANGE_MAX => {
                "--root-credentials-file contains too many accounts; remove one".to_owned()
            }
            Ok(records) => {
                self.progress.send_replace(None);
                return Ok(records);
            }
            Err(cause) => format!("cannot bootstrap the cluster with encryption at rest: {cause}"),
        };
        if self.progress.send_replace(Some(reason.clone())).is_none() {
            tracing::warn!("{reason}");
        }
        sleep(RETRY_PAUSE).await;
        Err(NotYet)
    }

    /// Checks that none of the other bootstrap nodes has master keys. If one does, we must let it
    /// create the cluster, so that the data is encrypted from the start.
    async fn check_others(&self) -> Result<(), String> {
        let others = || self.record.nodes().filter(|node| *node != self.view.node());
        let deadline = Instant::now() + self.view.limits().scale(REPORTS_TIMEOUT);
        while others().any(|node| self.view.report(node).is_none()) && Instant::now() < deadline {
            sleep(REPORTS_PAUSE).await;
        }
        let mut reports = others().filter_map(|node| self.view.report(node));
        match reports.find(|report| report.encryption.is_configured) {
            Some(report) => Err(format!(
                "node {} was started with --master-key-file or --kms-endpoint, but this \
                 node has neither option",
                report.node
            )),
            None => Ok(()),
        }
    }

    async fn build_encrypted(
        &self,
        root_keys: Option<ChangeRecords>,
        ring: &MasterKeyRing,
    ) -> Result<ChangeRecords, String> {
        let (keys, change) = self.master_key(ring).await?;
        let mut encryption = EncryptionRecord {
            master_key: keys.newest().to_owned(),
            begun_at_ms: self.clock.now().0,
            ..EncryptionRecord::default()
        };
        let mut rings = Change::default();
        encryption.set_start(EncryptionStart::AtCreation);
        // The bootstrap command contains a receipt-handle key that is stored in plaintext.
        // Create the encrypted key rings now, so that the cluster never has to use that key.
        for purpose in [KeyPurpose::ReceiptHandle, KeyPurpose::Deduplication] {
            rings = rings.put(&purpose.record_key(), &new_encrypted_ring(self.entropy));
        }
        let change = change.put(&RecordKey::encryption(), &Record::new(encryption));
        let mut records = root_keys.unwrap_or_default();
        // A command can only hold a limited number of records. If the credentials file is very
        // large, there may be no space left for the key rings, and we leave them out. In that case
        // the deduplication key is created later, and `squorum keys` reports that the
        // receipt-handle key is exposed.
        let free_rows =
            RECORDS_PER_CHANGE_MAX.saturating_sub(records.puts.len() + change.puts.len());
        let added = change
            .puts
            .into_iter()
            .chain(rings.puts.into_iter().take(free_rows));
        records
            .puts
            .extend(added.map(|(key, value)| (key, value.0)));
        for (key, value) in &mut records.puts {
            if is_secret(key) {
                let encrypted = encrypt_row(&keys, keys.newest(), self.entropy, key, value);
                *value = encrypted.map_err(|error| error.to_string())?;
            }
        }
        Ok(records)
    }

    /// Returns the master keys that will encrypt the initial records. If a KMS is configured, this
    /// generates a new key and also returns a change that stores the wrapped key.
    async fn master_key(&self, ring: &MasterKeyRing) -> Result<(Arc<MasterKeys>, Change), String> {
        let Some(service) = &self.options.kms else {
            return Ok((ring.keys(), Change::default()));
        };
        let cluster = self.record.cluster_id.to_string();
        let generated = service.kms.generate(&service.key_id, &cluster).await;
        let generated = generated.map_err(|error| {
            format!(
                "could not generate a master key (check --kms-endpoint, --kms-key and this \
                 node's AWS credentials): {error}"
            )
        })?;
        let key = service_key(1, service, &generated, self.clock.now());
        // Do not add this key to the node's own key ring yet. Another node's bootstrap command may
        // be committed instead of ours, in which case the cluster will use a different key.
        let candidate = MasterKeyRing::default();
        candidate.add(&key.id, &generated.plaintext.key);
        let record = Record::new(ServiceKeys { keys: vec![key] });
        let change = Change::default().put(&RecordKey::service_keys(), &record);
        Ok((candidate.keys(), change))
    }
}
