//! Types for the `/keys` endpoint, which lists and rotates encryption keys. None of these types
//! contain secret key material.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The response to `GET /keys`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KeyReport {
    /// The master key that encrypts all other keys, as `ID/FINGERPRINT`. Null if encryption at rest
    /// is disabled.
    pub master_key: Option<String>,
    /// The responding node's newest master key, if the cluster has not started using it yet.
    pub pending_master_key: Option<String>,
    /// The time at which encryption at rest was enabled, in milliseconds since the Unix epoch.
    pub since_ms: Option<u64>,
    /// The master keys that each member has loaded.
    pub nodes: Vec<MemberKeys>,
    /// The keys that encrypt each account's messages. New messages are encrypted with the account's
    /// highest-numbered key. Earlier keys are kept so that existing messages can be decrypted.
    pub account_keys: Vec<AccountKey>,
    /// The number of stored records that contain secrets, grouped by the master key that encrypts
    /// them.
    pub secrets: Vec<SecretRecords>,
    /// The KMS keys that are needed to decrypt stored data.
    pub kms_keys: Vec<KmsKey>,
    /// The result of the message scan. Null unless the request set `messages=true` and the cluster
    /// uses a KMS.
    pub message_scan: Option<KmsMessageScan>,
    /// The cluster keys that are still valid. Empty if the node does not have the master key.
    pub cluster_keys: Vec<ClusterKey>,
    /// Data that can be read from disk without the master key. Null if the node does not have the
    /// master key.
    pub exposure: Option<KeyExposure>,
}

/// The purpose of a key that the cluster generates for its own use.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum ClusterKeyKind {
    /// Signs the session tokens that `AssumeRole` and `GetSessionToken` issue.
    Session,
    /// Signs receipt handles.
    ReceiptHandle,
    /// Signs SNS notifications.
    Sns,
    /// Generates the deduplication digests for new FIFO queues and topics.
    Deduplication,
}

impl ClusterKeyKind {
    /// Returns the name used in JSON and on the command line.
    pub fn name(self) -> &'static str {
        match self {
            ClusterKeyKind::Session => "session",
            ClusterKeyKind::ReceiptHandle => "receipt-handle",
            ClusterKeyKind::Sns => "sns",
            ClusterKeyKind::Deduplication => "deduplication",
        }
    }
}

/// A key that the cluster generated for its own use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ClusterKey {
    /// The purpose of the key.
    pub kind: ClusterKeyKind,
    /// The key's version number, which increases with each rotation.
    pub number: u32,
    /// Whether this is the active key of its kind.
    pub is_current: bool,
    /// If the key has been retired, the time after which its signatures are no longer accepted, in
    /// milliseconds since the Unix epoch. Null otherwise.
    pub expires_at_ms: Option<u64>,
}

/// A report of the data that someone with access to the disk could read without the master key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KeyExposure {
    /// Whether the cluster ever stored messages without encrypting them.
    pub plaintext_messages: Plaintext,
    /// Secrets that may have been written to disk in plaintext and are still valid. At most 1,000
    /// are listed.
    pub secrets: Vec<ExposedSecret>,
    /// The total number of exposed secrets, including any that are not listed.
    pub secret_count: usize,
    /// The ARNs of FIFO queues and topics whose deduplication digests are computed without a secret
    /// key. At most 1,000 are listed. An attacker can use such a digest to confirm a guess about a
    /// message body or deduplication ID.
    pub unkeyed_digests: Vec<String>,
    /// The total number of queues and topics with unkeyed digests, including any that are not listed.
    pub unkeyed_digest_count: usize,
}

/// A secret that may have been written to disk in plaintext, and that is still valid.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ExposedSecret {
    /// `access-key` if the secret is an access key. For a cluster key, this is the key's kind, such
    /// as `session`.
    pub kind: String,
    /// The access key ID, or `KIND/NUMBER` for a cluster key.
    pub name: String,
    /// The ARN of the access key's owner. Null for a cluster key.
    pub owner: Option<String>,
    /// Whether the secret was ever stored in plaintext.
    pub plaintext: Plaintext,
}

/// Whether data was ever stored in plaintext.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Plaintext {
    Yes,
    Possibly,
    No,
}

/// A KMS key that is needed to decrypt stored data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KmsKey {
    /// The ARN of the key, or its configured name if the ARN is unknown.
    pub key: String,
    /// The IDs of the master keys that this KMS key encrypts. Only master keys that are in use are
    /// listed.
    pub master_keys: Vec<String>,
    /// The number of stored messages that depend on this key. Null if messages were not scanned.
    pub messages: Option<u64>,
}

/// The result of scanning the stored messages to find out which KMS keys are needed to decrypt
/// them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KmsMessageScan {
    /// Whether every message was scanned.
    pub is_complete: bool,
    /// The number of messages whose KMS key is unknown. To identify a message's KMS key, the node
    /// asks the KMS to decrypt the message's data key, and that request failed for these messages.
    pub unidentified: u64,
}

/// The master keys that a member has loaded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MemberKeys {
    /// The ID of the member.
    pub node: String,
    /// The name of the member.
    pub name: String,
    /// The master keys that the member has loaded.
    pub master_keys: Vec<String>,
    /// Whether the member has the master key that it needs to decrypt stored data.
    pub can_decrypt: bool,
}

/// A key that encrypts the messages of one account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AccountKey {
    /// The name of the key, as `ACCOUNT/NUMBER`.
    pub name: String,
    /// The creation time, in milliseconds since the Unix epoch.
    pub created_at_ms: u64,
}

/// A count of the stored records whose secrets are encrypted with a particular master key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SecretRecords {
    /// The master key. Null for records that are stored in plaintext.
    pub master_key: Option<String>,
    /// The number of records.
    pub records: usize,
}

/// The body of `POST /keys`. Exactly one of `account` and `keys` must be set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct KeyRotation {
    /// The ID of the account whose key is to be rotated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account: Option<String>,
    /// The cluster keys to rotate.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub keys: BTreeSet<ClusterKeyKind>,
    /// If true, signatures made with the previous cluster keys are rejected immediately. This field
    /// can only be used together with `keys`. Defaults to false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub revoke: bool,
}

/// The response to `POST /keys` when an account key was rotated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KeyRotated {
    /// The name of the new account key. Present only if the request set `account`.
    pub account_key: String,
}

/// The response to `POST /keys` when cluster keys were rotated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ClusterKeysRotated {
    /// All valid keys of the kinds that were rotated. Present only if the request set `keys`.
    pub cluster_keys: Vec<ClusterKey>,
}
