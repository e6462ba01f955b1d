//! Lists the keys used for encryption at rest and rotates account keys.

use squorum_proto::identity::{AccountKey, EncryptionRecord};
use squorum_records::{RecordError, RecordKey, RecordKind, TypedRecords};
use squorum_types::{AccountId, NodeId, Timestamp};

use super::Administration;

/// Maximum number of account keys to list in a [`KeyOverview`].
const KEYS_MAX: usize = 10_000;

/// A summary of the encryption keys in use and the nodes that have them. It contains no key
/// material.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyOverview {
    /// The name of the current master key and the time at which encryption began, or `None` if data
    /// is stored in plaintext.
    pub encryption: Option<(String, Timestamp)>,
    /// This node's newest master key, if the cluster does not use it yet.
    pub pending_master_key: Option<String>,
    pub nodes: Vec<NodeKeys>,
    /// The name and creation time of each account key. The keys of an account are ordered from
    /// oldest to newest.
    pub account_keys: Vec<(String, Timestamp)>,
    /// For each master key, the number of secret records that are encrypted with it. Records that
    /// are stored in plaintext are listed under an empty key name.
    pub secrets: Vec<(String, usize)>,
}

/// The master keys that a member has, according to its latest report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeKeys {
    pub node: NodeId,
    pub name: String,
    pub master_keys: Vec<String>,
    /// Whether the member has the cluster's current master key and can therefore decrypt stored
    /// data.
    pub can_decrypt: bool,
}

impl Administration {
    pub fn key_overview(&self) -> Result<KeyOverview, RecordError> {
        let node = &self.node;
        let encryption = node
            .records
            .get::<EncryptionRecord>(&RecordKey::encryption())?;
        let encryption = encryption.map(|encryption| encryption.value);
        let current = encryption.as_ref().map(|it| it.master_key.as_str());
        // Report our newest key as pending only if this node also has the cluster's current key. If
        // the current key is missing, we cannot tell which of the two keys is newer.
        let pending = node.records.master_keys().filter(|keys| {
            current.is_none_or(|it| keys.newest() != it && keys.names().any(|name| name == it))
        });
        Ok(KeyOverview {
            pending_master_key: pending.map(|keys| keys.newest().to_owned()),
            nodes: self.node_keys(encryption.as_ref()),
            account_keys: self.account_keys(),
            secrets: node.records.secrets_by_key()?,
            encryption: encryption.map(|it| (it.master_key, Timestamp(it.begun_at_ms))),
        })
    }

    pub(super) fn node_keys(&self, encryption: Option<&EncryptionRecord>) -> Vec<NodeKeys> {
        let members = self.node.members.observed();
        let nodes = members.iter().filter_map(|member| {
            let report = member.report.as_ref()?;
            let needed = encryption.map(|encryption| &encryption.master_key);
            Some(NodeKeys {
                node: member.node,
                name: report.name.clone(),
                can_decrypt: needed.is_none_or(|needed| report.master_keys.contains(needed)),
                master_keys: report.master_keys.clone(),
            })
        });
        nodes.collect()
    }

    fn account_keys(&self) -> Vec<(String, Timestamp)> {
        let all = RecordKey::all_of(RecordKind::AccountKey);
        let keys = self.node.records.list::<AccountKey>(&all, None, KEYS_MAX);
        // A node without the master key cannot list the account keys. In that case, leave them out
        // of the overview.
        let keys = keys.unwrap_or_default().into_iter();
        let named = keys.map(|key| {
            let name = format!("{}/{}", key.value.account, key.value.number);
            (name, Timestamp(key.value.created_at_ms))
        });
        named.collect()
    }

    /// Creates a new key for encrypting the account's future messages, and returns the name of that
    /// key, or `None` if encryption at rest is not enabled.
    pub async fn rotate_account_key(
        &self,
        account: &AccountId,
    ) -> Result<Option<String>, squorum_records::ChangeError> {
        self.node.encryptor.rotate_account_key(account).await
    }

    pub(crate) fn encryption(&self) -> Option<EncryptionRecord> {
        let encryption = self
            .node
            .records
            .get::<EncryptionRecord>(&RecordKey::encryption());
        encryption.ok().flatten().map(|record| record.value)
    }
}
