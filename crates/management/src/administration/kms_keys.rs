//! Finds the KMS keys that stored data still depends on.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::stream::{self, StreamExt};
use squorum_proto::identity::ServiceKeys;
use squorum_records::{RecordKey, TypedRecords};
use tokio::time::Instant;

use super::{Administration, KeyOverview};

const KMS_TIMEOUT: Duration = Duration::from_secs(4);
const KMS_CALLS_MAX: usize = 16;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NeededKmsKeys {
    /// The KMS keys that are still needed, indexed by ARN. If the KMS has not returned a key's ARN
    /// to this node yet, its configured name is used instead.
    pub keys: BTreeMap<String, KmsKeyUse>,
    /// The result of the message scan, or `None` if messages were not scanned.
    pub messages: Option<MessageScan>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KmsKeyUse {
    /// The IDs of the master keys that are wrapped by this KMS key and are still in use.
    pub master_keys: Vec<String>,
    pub messages: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MessageScan {
    /// Whether every message was scanned. If the scan stopped early, the cluster may need more keys
    /// than the ones listed.
    pub is_complete: bool,
    /// Number of messages whose KMS key could not be identified, because the KMS did not unwrap
    /// their data key.
    pub unidentified: u64,
}

impl Administration {
    /// Returns the KMS keys that protect the master keys in use. If `scans_messages` is set, the
    /// result also includes the KMS keys of stored messages.
    pub async fn needed_kms_keys(
        &self,
        overview: &KeyOverview,
        scans_messages: bool,
    ) -> NeededKmsKeys {
        let mut needed = NeededKmsKeys::default();
        let node = &self.node;
        let records = node.records.get::<ServiceKeys>(&RecordKey::service_keys());
        let Some(records) = records.ok().flatten() else {
            return needed;
        };
        let arns = node.encryptor.kms_state.lock().arns.clone();
        let current = overview.encryption.iter().map(|(name, _)| name);
        let in_use = current.chain(overview.secrets.iter().map(|(name, _)| name));
        let in_use: Vec<_> = in_use.filter_map(|name| name.split('/').next()).collect();
        let keys = &records.value.keys;
        for key in keys {
            if in_use.contains(&key.id.as_str()) || keys.last() == Some(key) {
                let name = arns.get(&key.id).unwrap_or(&key.encrypted_by);
                let uses = needed.keys.entry(name.clone()).or_default();
                uses.master_keys.push(key.id.clone());
            }
        }
        if scans_messages {
            needed.messages = Some(self.add_keys_of_messages(&mut needed.keys).await);
        }
        needed
    }

    async fn add_keys_of_messages(&self, keys: &mut BTreeMap<String, KmsKeyUse>) -> MessageScan {
        let node = &self.node;
        let (counts, is_complete) = self.count_data_keys().await;
        let mut scan = MessageScan {
            is_complete,
            unidentified: 0,
        };
        let deadline = Instant::now() + KMS_TIMEOUT;
        let identify = |(name, count): (String, u64)| async move {
            if Instant::now() >= deadline {
                return (None, count);
            }
            let key = node.encryptor.data_keys.get(&name, Duration::MAX, deadline);
            (key.await.ok().and_then(|key| key.kms_key_arn), count)
        };
        let identified = stream::iter(counts).map(identify);
        let mut identified = identified.buffer_unordered(KMS_CALLS_MAX);
        while let Some((arn, count)) = identified.next().await {
            match arn {
                Some(arn) => keys.entry(arn.to_string()).or_default().messages += count,
                None => scan.unidentified += count,
            }
        }
        scan
    }
}
