//! By which keys what is stored is sealed, and a new one on demand.

use squorum_proto::identity::{AccountKey, EncryptionRecord};
use squorum_records::{RecordError, RecordKey, RecordKind, Records};
use squorum_store::Store;
use squorum_types::{AccountId, NodeId, Timestamp};

use crate::node::Node;

/// Keys that are shown, at most.
const KEYS_MAX: usize = 10_000;

/// Which keys there are, who has them, and what they seal. No key itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyOverview {
    /// The master key that seals all others, and since when; `None`: everything is readable on disk.
    pub encryption: Option<(String, Timestamp)>,
    /// This node's newest master key, if the cluster does not use it yet.
    pub pending_master_key: Option<String>,
    pub nodes: Vec<NodeKeys>,
    /// The keys of accounts, the newest of an account last.
    pub account_keys: Vec<(String, Timestamp)>,
    /// Records with secrets by the master key that has sealed them; an empty name: readable ones.
    pub secrets: Vec<(String, usize)>,
}

/// The master keys that a member has, as it says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeKeys {
    pub node: NodeId,
    pub name: String,
    pub master_keys: Vec<String>,
    /// Whether it can open what the cluster seals.
    pub can_open: bool,
}

impl<S: Store> Node<S> {
    pub fn key_overview(&self) -> Result<KeyOverview, RecordError> {
        let gateway = self.gateway();
        let encryption = gateway.get::<EncryptionRecord>(&RecordKey::encryption())?;
        let encryption = encryption.map(|encryption| encryption.value);
        let current = encryption.as_ref().map(|it| it.master_key.as_str());
        // A node without the current key cannot tell whether its own is newer.
        let pending = gateway.records.master_keys().filter(|keys| {
            current.is_none_or(|it| keys.newest() != it && keys.names().any(|name| name == it))
        });
        Ok(KeyOverview {
            pending_master_key: pending.map(|keys| keys.newest().to_owned()),
            nodes: self.node_keys(encryption.as_ref()),
            account_keys: self.account_keys(),
            secrets: gateway.records.secrets_by_key()?,
            encryption: encryption.map(|it| (it.master_key, Timestamp(it.begun_at_ms))),
        })
    }

    pub(super) fn node_keys(&self, encryption: Option<&EncryptionRecord>) -> Vec<NodeKeys> {
        let members = self.inner.members.observed();
        let nodes = members.iter().filter_map(|member| {
            let report = member.report.as_ref()?;
            let needed = encryption.map(|encryption| &encryption.master_key);
            Some(NodeKeys {
                node: member.node,
                name: report.name.clone(),
                can_open: needed.is_none_or(|needed| report.master_keys.contains(needed)),
                master_keys: report.master_keys.clone(),
            })
        });
        nodes.collect()
    }

    fn account_keys(&self) -> Vec<(String, Timestamp)> {
        let all = RecordKey::all_of(RecordKind::AccountKey);
        let keys = self.gateway().list::<AccountKey>(&all, None, KEYS_MAX);
        // A node without the master key cannot say which there are.
        let keys = keys.unwrap_or_default().into_iter();
        let named = keys.map(|key| {
            let name = format!("{}/{}", key.value.account, key.value.number);
            (name, Timestamp(key.value.created_at_ms))
        });
        named.collect()
    }

    /// Has an account's messages sealed by a new key from now on. Answers its name.
    pub async fn rotate_account_key(
        &self,
        account: &AccountId,
    ) -> Result<String, squorum_records::ChangeError> {
        self.gateway().encryptor.rotate_account_key(account).await
    }

    pub(crate) fn encryption(&self) -> Option<EncryptionRecord> {
        let encryption = self
            .gateway()
            .get::<EncryptionRecord>(&RecordKey::encryption());
        encryption.ok().flatten().map(|record| record.value)
    }
}
