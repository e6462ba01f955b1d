//! What is kept, and under which key.

use bytes::Bytes;
use prost::Message;
use squorum_proto::identity::Entity;
use squorum_types::AccountId;

/// What a record is about; its message is that of `squorum_proto::identity` of the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum RecordKind {
    Access = 1,
    KeyHolder = 2,
    KeyUse = 3,
    Root = 4,
    User = 5,
    Role = 6,
    ManagedPolicy = 7,
    QueuePrincipals = 8,
    Sealing = 9,
    AccountKey = 10,
    PeerEncryption = 11,
    ServiceKeys = 12,
    /// These four are those of `squorum-topics`.
    Topic = 13,
    Subscription = 14,
    OwnedSubscription = 15,
    SigningKey = 16,
}

impl RecordKind {
    /// Those that hold secrets, which are sealed on disk once there is a master key.
    pub const SECRET: [RecordKind; 5] = [
        RecordKind::Access,
        RecordKind::Root,
        RecordKind::User,
        RecordKind::AccountKey,
        RecordKind::SigningKey,
    ];
}

/// Names a record. Part of the persisted format: never change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RecordKey(Bytes);

/// Separates an account from a name; neither has it.
const SEPARATOR: u8 = 0;

impl RecordKey {
    pub fn access() -> RecordKey {
        RecordKey::new(RecordKind::Access, &[])
    }

    pub fn key_holder(access_key_id: &str) -> RecordKey {
        RecordKey::new(RecordKind::KeyHolder, &[access_key_id.as_bytes()])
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

    /// `queue` is its ARN.
    pub fn queue_principals(queue: &str) -> RecordKey {
        RecordKey::new(RecordKind::QueuePrincipals, &[queue.as_bytes()])
    }

    pub fn sealing() -> RecordKey {
        RecordKey::new(RecordKind::Sealing, &[])
    }

    pub fn service_keys() -> RecordKey {
        RecordKey::new(RecordKind::ServiceKeys, &[])
    }

    pub fn peer_encryption() -> RecordKey {
        RecordKey::new(RecordKind::PeerEncryption, &[])
    }

    /// In the order of the numbers, which begin with 1.
    pub fn account_key(account: &AccountId, number: u32) -> RecordKey {
        let parts = [
            account.as_str().as_bytes(),
            &[SEPARATOR],
            &number.to_be_bytes(),
        ];
        RecordKey::new(RecordKind::AccountKey, &parts)
    }

    /// What the keys of all account keys of an account begin with.
    pub fn account_keys(account: &AccountId) -> RecordKey {
        RecordKey::new(
            RecordKind::AccountKey,
            &[account.as_str().as_bytes(), &[SEPARATOR]],
        )
    }

    /// What the keys of all records of a kind begin with.
    pub fn all_of(kind: RecordKind) -> RecordKey {
        RecordKey::new(kind, &[])
    }

    pub fn managed_policy(account: &AccountId, name: &str) -> RecordKey {
        RecordKey::named(RecordKind::ManagedPolicy, account, name)
    }

    /// Names that differ in case alone are the same name.
    pub fn named(kind: RecordKind, account: &AccountId, name: &str) -> RecordKey {
        let name = name.to_ascii_lowercase();
        let parts = [account.as_str().as_bytes(), &[SEPARATOR], name.as_bytes()];
        RecordKey::new(kind, &parts)
    }

    /// The parts follow each other without a separator.
    pub fn new(kind: RecordKind, parts: &[&[u8]]) -> RecordKey {
        RecordKey([&[kind as u8], &parts.concat()[..]].concat().into())
    }

    pub fn as_bytes(&self) -> &Bytes {
        &self.0
    }

    /// The first key behind this one.
    pub fn next(&self) -> Bytes {
        [&self.0[..], &[0]].concat().into()
    }

    /// The first key behind all that begin as this one does.
    pub fn end(&self) -> Bytes {
        [&self.0[..], &[0xff]].concat().into()
    }
}

/// A record as it was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record<T> {
    /// Of the change that wrote it; 0 for a record that is not there yet.
    pub revision: u64,
    pub value: T,
}

/// Records to change together: all of them, or none if one was changed since it was read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Change {
    pub expected: Vec<(Bytes, u64)>,
    pub puts: Vec<(Bytes, Hidden)>,
    pub deletes: Vec<Bytes>,
}

/// A record's value, which may hold secrets: it is not printed.
#[derive(Clone, PartialEq, Eq)]
pub struct Hidden(pub Bytes);

impl std::fmt::Debug for Hidden {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("..")
    }
}

impl Change {
    /// Nothing changes unless the record still has this revision; 0: unless there is none.
    pub fn expect(mut self, key: &RecordKey, revision: u64) -> Change {
        self.expected.push((key.0.clone(), revision));
        self
    }

    /// Writes a record in place of the one that was read, or as a new one.
    pub fn put(self, key: &RecordKey, record: &Record<impl Message>) -> Change {
        let mut change = self.expect(key, record.revision);
        change
            .puts
            .push((key.0.clone(), Hidden(record.value.encode_to_vec().into())));
        change
    }

    /// Writes a record whatever was there.
    pub fn overwrite(mut self, key: &RecordKey, value: &impl Message) -> Change {
        let value = Hidden(value.encode_to_vec().into());
        self.puts.push((key.0.clone(), value));
        self
    }

    pub fn delete(self, key: &RecordKey, revision: u64) -> Change {
        self.expect(key, revision).remove(key)
    }

    /// Deletes a record whatever is there.
    pub fn remove(mut self, key: &RecordKey) -> Change {
        self.deletes.push(key.0.clone());
        self
    }
}

impl<T> Record<T> {
    /// One that is to be written for the first time.
    pub fn new(value: T) -> Record<T> {
        Record { revision: 0, value }
    }
}

pub fn user_arn(entity: &Entity) -> String {
    arn("user", &entity.account, &entity.path, &entity.name)
}

pub fn role_arn(entity: &Entity) -> String {
    arn("role", &entity.account, &entity.path, &entity.name)
}

pub fn policy_arn(account: &str, path: &str, name: &str) -> String {
    arn("policy", account, path, name)
}

fn arn(kind: &str, account: &str, path: &str, name: &str) -> String {
    format!("arn:aws:iam::{account}:{kind}{path}{name}")
}
