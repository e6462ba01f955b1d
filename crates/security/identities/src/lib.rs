//! Users, roles, access keys, managed policies and sessions.
//!
//! ```text
//! service           the interface through which requests are authenticated
//!    │
//! refusals          requests that would be denied if authentication were on
//! securing          creates the root keys and turns authentication on
//! resolve           an access key → its principal, with all attached policies
//! named_principals  binds the ARNs in a resource policy to unique ids
//!    │
//! session           session tokens, which no node stores
//! access_key        generates ids and secrets
//! cluster_keys      the cluster's own keys, and their rotation
//! exposure          whether a secret was ever stored in plaintext
//! ```
//!
//! They are stored in `squorum-records`, and `squorum-policy` evaluates their policies.

mod access_key;
mod arn;
mod aws_managed;
pub mod cluster_keys;
mod credential;
mod credentials_file;
mod denials;
pub mod exposure;
pub mod named_principals;
mod resolve;
mod securing;
mod service;
mod session;
mod testing;

pub use self::access_key::{AccessKeyKind, new_access_key_id, new_secret, new_unique_id};
pub use self::arn::{policy_arn, role_arn, user_arn};
pub use self::aws_managed::{AWS_MANAGED, AwsManaged};
pub use self::credential::{Credential, KeyUsed, ScopedKey, is_same_secret};
pub use self::credentials_file::{CredentialsFileError, Profile, check_root_keys};
pub use self::denials::{ObservedDenial, ObservedDenials};
pub use self::resolve::{CredentialError, policy_key, resolve, role_principal, user_principal};
pub use self::securing::{
    RootKey, SecuringError, bootstrap_change, close, digest_of, new_root_key, prepare,
};
pub use self::service::{Access, AccessState, Identities};
pub use self::session::{SessionCredentials, encrypt_token, open_token};
