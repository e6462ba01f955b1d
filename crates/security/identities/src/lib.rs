//! Users, roles, access keys, managed policies and sessions.
//!
//! ```text
//! service           the interface for authenticating requests
//!    │
//! denials           records requests that would be denied with authentication enabled
//! setup             creates the root access keys and enables authentication
//! owner             looks up the principal on whose behalf background work runs
//! resolve           looks up an access key's principal and its attached policies
//! named_principals  binds the ARNs in a resource-based policy to unique IDs
//!    │
//! session           signs and verifies session tokens
//! access_key        generates IDs and secrets
//! cluster_keys      loads and rotates the cluster's own keys
//! exposure          determines whether a secret has ever been stored in plaintext
//! ```
//!
//! Identities are stored with `squorum-records`, and their policies are evaluated by
//! `squorum-policy`.

mod access_key;
mod arn;
mod aws_managed;
pub mod cluster_keys;
mod credential;
mod credentials_file;
mod denials;
pub mod exposure;
mod key_purpose;
pub mod named_principals;
mod owner;
mod resolve;
mod service;
mod session;
mod setup;
mod testing;

pub use self::access_key::{AccessKeyKind, new_access_key_id, new_secret, new_unique_id};
pub use self::arn::{policy_arn, role_arn, user_arn};
pub use self::aws_managed::{AWS_MANAGED, AwsManaged};
pub use self::credential::{Credential, LastUse, ScopedKey, is_same_secret};
pub use self::credentials_file::{CredentialsFileError, Profile, check_root_keys};
pub use self::denials::{ObservedDenial, ObservedDenials};
pub use self::owner::{Owner, OwnerRemovals};
pub use self::resolve::{CredentialError, policy_key, resolve, role_principal, user_principal};
pub use self::service::{Access, AccessState, Identities};
pub use self::session::{SessionCredentials, sign_token, verify_token};
pub use self::setup::{
    AuthSetupError, RootKey, bootstrap_change, enable_authentication, install_root_keys,
    new_root_key, prepare, root_keys_digest,
};
