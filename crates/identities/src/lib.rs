//! Who there is: users, roles, access keys, managed policies, sessions.
//!
//! ```text
//! service      what front ends ask of a node: records, credentials, changes
//!    │
//! refusals     who would be refused if the cluster were closed
//! securing     the first access keys, and how a cluster stops to take anybody
//! resolve      an access key → who holds it, with every policy that is attached to him
//!    │
//! session      tokens that no node has to keep
//! access_key   ids and secrets, made
//! record       what is kept, under which key; changed by compare and set
//! ```
//!
//! The records are rows of meta, which does not look into them: see [ADR 16]. What policies mean is told by
//! `squorum-iam`.
//!
//! [ADR 16]: ../../../docs/adr/0016-identities-are-records.md

mod access_key;
mod aws_managed;
mod credential;
mod credentials_file;
mod record;
mod refusals;
mod resolve;
mod securing;
mod service;
mod session;
pub mod testing;

pub use self::access_key::{AccessKeyKind, new_access_key_id, new_secret, new_unique_id};
pub use self::aws_managed::{AWS_MANAGED, AwsManaged};
pub use self::credential::{Credential, KeyUsed, ScopedKey, is_same_secret};
pub use self::credentials_file::{CredentialsFileError, Profile, check_root_keys};
pub use self::record::{Change, Record, RecordKey, RecordKind, policy_arn, role_arn, user_arn};
pub use self::refusals::{ObservedRefusal, Refusals};
pub use self::resolve::{CredentialError, policy_key, resolve, role_principal, user_principal};
pub use self::securing::{
    RootKey, SecuringError, close, digest_of, founding_change, new_root_key, prepare,
};
pub use self::service::{Access, AccessState, ChangeError, Identities, IdentityError};
pub use self::session::{Session, open_token, seal_token};
