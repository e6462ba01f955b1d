//! `/keys`: by which keys what is stored is sealed. No key itself.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// The answer of `GET /keys`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownKeys {
    /// `ID/FINGERPRINT` of the key that seals all others; null: everything is readable on disk.
    pub master_key: Option<String>,
    /// This node's newest master key, if the cluster does not use it yet.
    #[serde(default)]
    pub pending_master_key: Option<String>,
    pub since_ms: Option<u64>,
    pub nodes: Vec<ShownNodeKeys>,
    /// `ACCOUNT/NUMBER`; of an account, the highest number seals and all open.
    pub account_keys: Vec<ShownAccountKey>,
    /// Records with secrets, by the master key that has sealed them.
    pub secrets: Vec<ShownSecrets>,
    /// The KMS keys that stored data depends on.
    #[serde(default)]
    pub kms_keys: Vec<ShownKmsKey>,
    /// Null unless the request had `?messages=true` and the cluster uses a KMS.
    #[serde(default)]
    pub message_scan: Option<ShownMessageScan>,
    /// The cluster's own keys that are still valid. Empty if the node lacks the master key.
    #[serde(default)]
    pub cluster_keys: Vec<ShownClusterKey>,
    /// Null if the node lacks the master key.
    #[serde(default)]
    pub exposure: Option<ShownExposure>,
}

/// The purpose of a key that the cluster generates for its own use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClusterKeyKind {
    Session,
    ReceiptHandle,
    Sns,
    Deduplication,
}

impl ClusterKeyKind {
    pub fn name(self) -> &'static str {
        match self {
            ClusterKeyKind::Session => "session",
            ClusterKeyKind::ReceiptHandle => "receipt-handle",
            ClusterKeyKind::Sns => "sns",
            ClusterKeyKind::Deduplication => "deduplication",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownClusterKey {
    pub kind: ClusterKeyKind,
    pub number: u32,
    pub is_current: bool,
    /// The time at which a retired signing key stops verifying; null for all other keys.
    pub expires_at_ms: Option<u64>,
}

/// Data that is readable on disk without the master key. Each list has at most 1,000 entries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownExposure {
    /// Whether messages were accepted without encryption, or could have been.
    pub plaintext_messages: Plaintext,
    pub secrets: Vec<ExposedSecret>,
    pub secret_count: usize,
    /// The ARNs of FIFO queues and topics whose deduplication digests can confirm a guess.
    pub unkeyed_digests: Vec<String>,
    pub unkeyed_digest_count: usize,
}

/// A valid secret that was, or may have been, stored in plaintext.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExposedSecret {
    /// `access-key`, or the name of a [`ClusterKeyKind`].
    pub kind: String,
    /// The access key id, or `KIND/NUMBER`.
    pub name: String,
    /// The ARN of an access key's owner.
    pub owner: Option<String>,
    pub plaintext: Plaintext,
}

/// Whether something was ever stored in plaintext.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Plaintext {
    Yes,
    Possibly,
    No,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownKmsKey {
    /// The ARN, or the configured name if the node does not know the ARN.
    pub key: String,
    /// The ids of the master keys that it wraps and that are in use.
    pub master_keys: Vec<String>,
    /// Null if messages were not examined.
    pub messages: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownMessageScan {
    /// False if only some of the messages were examined.
    pub is_complete: bool,
    /// Messages whose KMS key is unknown, because the KMS did not unwrap their data key.
    pub unidentified: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownNodeKeys {
    pub node: String,
    pub name: String,
    pub master_keys: Vec<String>,
    pub can_open: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownAccountKey {
    pub name: String,
    pub created_at_ms: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownSecrets {
    /// Null: readable ones.
    pub master_key: Option<String>,
    pub records: usize,
}

/// The body of `POST /keys`. It has either `account` or `keys`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct KeyRotation {
    /// The account whose messages get a new key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account: Option<String>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub keys: BTreeSet<ClusterKeyKind>,
    /// Stops the earlier `keys` from verifying.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub revoke: bool,
}

/// The response to `POST /keys` with `account`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRotated {
    pub account_key: String,
}

/// The response to `POST /keys` with `keys`: the valid keys of those kinds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterKeysRotated {
    pub cluster_keys: Vec<ShownClusterKey>,
}
