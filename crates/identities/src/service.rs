//! What front ends ask of a node about those who call.

use std::future::Future;
use std::sync::Arc;

use prost::Message;
pub use squorum_proto::identity::AccessState;
use squorum_types::{Entropy, Timestamp};
use thiserror::Error;

use crate::{Change, Credential, CredentialError, Record, RecordKey};

/// How callers are taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Access {
    pub state: AccessState,
    /// Rises with every change of users, roles, keys and policies.
    pub revision: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum IdentityError {
    /// This node does not know what was changed lately; the client may retry.
    #[error("service is unavailable: {reason}")]
    Unavailable { reason: &'static str },
    #[error("internal error: {reason}")]
    Internal { reason: String },
}

/// Why records stay as they are.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ChangeError {
    /// Somebody has changed one of them meanwhile: read them again.
    #[error("a record was changed meanwhile")]
    Stale,
    /// The cluster's members do not all have a program that knows this.
    #[error(
        "not all nodes of the cluster have this version: finish the update first, by `squorum upgrade finish`"
    )]
    NotYet,
    #[error(transparent)]
    Identity(#[from] IdentityError),
}

/// Users, roles, access keys and policies, as a node has them.
pub trait Identities: Send + Sync + 'static {
    /// Waits until this node knows whatever was acknowledged a second ago. Ready at once, unless the node is
    /// behind or cut off.
    fn access(&self) -> impl Future<Output = Result<Access, IdentityError>> + Send;

    /// Who holds an access key; `token` is that of a session.
    fn credential(
        &self,
        access_key_id: &str,
        token: Option<&str>,
    ) -> Result<Arc<Credential>, CredentialError>;

    /// A record as it is on this node: its revision and its message.
    fn read(&self, key: &RecordKey) -> Result<Option<(u64, bytes::Bytes)>, IdentityError>;

    /// Records whose keys begin with `prefix`, in the order of their keys, behind `after`.
    fn list(
        &self,
        prefix: &RecordKey,
        after: Option<&RecordKey>,
        count_max: usize,
    ) -> Result<Vec<(u64, bytes::Bytes)>, IdentityError>;

    /// Returns when every member knows of the change.
    fn change(&self, change: Change) -> impl Future<Output = Result<(), ChangeError>> + Send;

    /// The feature level that every member supports, and below which none can be rolled back.
    fn feature_level(&self) -> u32;

    /// Time by the clocks of all members, by which signatures are judged.
    fn now(&self) -> Timestamp;

    fn entropy(&self) -> &dyn Entropy;

    /// A record's message, decoded.
    fn get<T: Message + Default>(
        &self,
        key: &RecordKey,
    ) -> Result<Option<Record<T>>, IdentityError> {
        self.read(key)?.map(decode).transpose()
    }

    /// All of one kind and account, decoded.
    fn list_of<T: Message + Default>(
        &self,
        prefix: &RecordKey,
        after: Option<&RecordKey>,
        count_max: usize,
    ) -> Result<Vec<Record<T>>, IdentityError> {
        let rows = self.list(prefix, after, count_max)?;
        rows.into_iter().map(decode).collect()
    }
}

fn decode<T: Message + Default>(
    (revision, bytes): (u64, bytes::Bytes),
) -> Result<Record<T>, IdentityError> {
    match T::decode(bytes) {
        Ok(value) => Ok(Record { revision, value }),
        Err(error) => Err(IdentityError::Internal {
            reason: format!("a record cannot be read: {error}"),
        }),
    }
}
