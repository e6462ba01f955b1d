//! Record keys. The key layout is part of the on-disk format and must never change.

use bytes::Bytes;
use squorum_types::AccountId;

/// The type of a record, stored as the first byte of its key. The record's value is the protobuf
/// message with the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum RecordKind {
    Access = 1,
    AccessKeyOwner = 2,
    KeyUse = 3,
    Root = 4,
    User = 5,
    Role = 6,
    ManagedPolicy = 7,
    QueuePrincipals = 8,
    EncryptionRecord = 9,
    AccountKey = 10,
    PeerEncryption = 11,
    ServiceKeys = 12,
    /// An SNS topic. The `squorum-topics` crate builds the keys for this kind and for the three
    /// kinds that follow.
    Topic = 13,
    Subscription = 14,
    OwnedSubscription = 15,
    SigningKey = 16,
    KeyRing = 17,
    /// An event source mapping. The `squorum-functions` crate builds the keys for this kind and the
    /// next.
    Mapping = 18,
    /// An index that ensures that a queue has at most one mapping to each function.
    MappingPair = 19,
    /// The `squorum-topics` crate builds the keys for this kind and the next.
    PushSubscription = 20,
    EndpointSecret = 21,
    LastBackup = 22,
    /// The `squorum-functions` crate builds the keys for this kind.
    JobState = 23,
    /// The `squorum-schedules` crate builds the keys for this kind.
    ScheduleGroup = 24,
}

impl RecordKind {
    /// The record kinds that contain secrets. These records are encrypted on disk once the cluster
    /// has a master key.
    pub const SECRET: [RecordKind; 8] = [
        RecordKind::Access,
        RecordKind::Root,
        RecordKind::User,
        RecordKind::AccountKey,
        RecordKind::SigningKey,
        RecordKind::KeyRing,
        RecordKind::EndpointSecret,
        RecordKind::JobState,
    ];

    /// The record kinds that are related to topics and their deliveries.
    pub(crate) const TOPIC_KINDS: [RecordKind; 7] = [
        RecordKind::Topic,
        RecordKind::Subscription,
        RecordKind::OwnedSubscription,
        RecordKind::SigningKey,
        RecordKind::PushSubscription,
        RecordKind::EndpointSecret,
        RecordKind::JobState,
    ];
}

/// The key of a record, or a key prefix.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RecordKey(Bytes);

/// The byte that separates an account ID from a name in a key. It cannot occur in either.
const SEPARATOR: u8 = 0;

impl RecordKey {
    pub fn access() -> RecordKey {
        RecordKey::new(RecordKind::Access, &[])
    }

    pub fn access_key_owner(access_key_id: &str) -> RecordKey {
        RecordKey::new(RecordKind::AccessKeyOwner, &[access_key_id.as_bytes()])
    }

    pub fn key_use(access_key_id: &str) -> RecordKey {
        RecordKey::new(RecordKind::KeyUse, &[access_key_id.as_bytes()])
    }

    pub fn root(account: &AccountId) -> RecordKey {
        RecordKey::new(RecordKind::Root, &[account.as_str().as_bytes()])
    }

    pub fn user(account: &AccountId, name: &str) -> RecordKey {
        RecordKey::named(RecordKind::User, account, name)
    }

    pub fn role(account: &AccountId, name: &str) -> RecordKey {
        RecordKey::named(RecordKind::Role, account, name)
    }

    /// Returns the key of the record that lists the users and roles in a queue's policy. `queue` is
    /// the queue's ARN.
    pub fn queue_principals(queue: &str) -> RecordKey {
        RecordKey::new(RecordKind::QueuePrincipals, &[queue.as_bytes()])
    }

    pub fn encryption() -> RecordKey {
        RecordKey::new(RecordKind::EncryptionRecord, &[])
    }

    pub fn service_keys() -> RecordKey {
        RecordKey::new(RecordKind::ServiceKeys, &[])
    }

    pub fn last_backup() -> RecordKey {
        RecordKey::new(RecordKind::LastBackup, &[])
    }

    pub fn peer_encryption() -> RecordKey {
        RecordKey::new(RecordKind::PeerEncryption, &[])
    }

    /// Returns the key of the record that stores one of an account's encryption keys. These are
    /// numbered from 1, and the records sort by that number.
    pub fn account_key(account: &AccountId, number: u32) -> RecordKey {
        let parts = [
            account.as_str().as_bytes(),
            &[SEPARATOR],
            &number.to_be_bytes(),
        ];
        RecordKey::new(RecordKind::AccountKey, &parts)
    }

    /// Returns the prefix of all records that store an account's encryption keys.
    pub fn account_keys(account: &AccountId) -> RecordKey {
        RecordKey::new(
            RecordKind::AccountKey,
            &[account.as_str().as_bytes(), &[SEPARATOR]],
        )
    }

    /// Returns the key prefix shared by all records of the given kind.
    pub fn all_of(kind: RecordKind) -> RecordKey {
        RecordKey::new(kind, &[])
    }

    pub fn managed_policy(account: &AccountId, name: &str) -> RecordKey {
        RecordKey::named(RecordKind::ManagedPolicy, account, name)
    }

    /// Returns the key of a named record in an account. Names are case-insensitive.
    pub fn named(kind: RecordKind, account: &AccountId, name: &str) -> RecordKey {
        let name = name.to_ascii_lowercase();
        let parts = [account.as_str().as_bytes(), &[SEPARATOR], name.as_bytes()];
        RecordKey::new(kind, &parts)
    }

    /// Builds a key by concatenating `parts` without separators.
    pub fn new(kind: RecordKind, parts: &[&[u8]]) -> RecordKey {
        RecordKey([&[kind as u8], &parts.concat()[..]].concat().into())
    }

    pub fn as_bytes(&self) -> &Bytes {
        &self.0
    }

    /// Returns the smallest key that is greater than this one.
    pub fn next(&self) -> Bytes {
        [&self.0[..], &[0]].concat().into()
    }

    /// Returns the exclusive upper bound of the keys with this prefix.
    pub fn end(&self) -> Bytes {
        [&self.0[..], &[0xff]].concat().into()
    }
}
