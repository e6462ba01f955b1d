//! `/keys`: by which keys what is stored is sealed. No key itself.

use serde::{Deserialize, Serialize};

/// The answer of `GET /keys`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownKeys {
    /// `ID/FINGERPRINT` of the key that seals all others; null: everything is readable on disk.
    pub master_key: Option<String>,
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

/// What `POST /keys` is asked: a new key for an account's messages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRotation {
    pub account: String,
}

/// The answer of `POST /keys`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRotated {
    pub account_key: String,
}
