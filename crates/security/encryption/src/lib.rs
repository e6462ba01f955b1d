//! Encryption at rest: bytes that nobody reads or changes without the master key.
//!
//! ```text
//!   master key        in a file that every node has: MasterKeys
//!      │ seals
//!   account key       stored sealed, one for each account: AccountKey
//!      │ derives, by a random salt
//!   data key          for some minutes of messages that one node takes: DataKey
//!      │ seals
//!   content           beside the salt, so that whoever has the account key opens it
//! ```
//!
//! What is sealed is bound to its context, such as the id of a message: moved elsewhere it does not open.

mod account_key;
mod aead;
mod data_key;
mod digest_key;
mod key;
mod key_file;
mod master_key_ring;
mod master_keys;
pub mod secret_file;

pub use self::account_key::AccountKey;
pub use self::aead::DecryptError;
pub use self::data_key::DataKey;
pub use self::digest_key::DigestKey;
pub use self::key::Key;
pub use self::key_file::{add_master_key, unused_master_key_id};
pub use self::master_key_ring::MasterKeyRing;
pub use self::master_keys::{MasterKeyError, MasterKeys};
