//! Encryption at rest. Without the master key, encrypted data can be neither read nor modified
//! undetected.
//!
//! ```text
//!   master key        MasterKeys: read from a file on every node
//!      │ encrypts
//!   account key       AccountKey: one per account, stored encrypted
//!      │ derives, using a random salt
//!   data key          DataKey: used by one node for a few minutes
//!      │ encrypts
//!   content           stored with the salt, so the account key can decrypt it
//! ```
//!
//! Each ciphertext is bound to a context, such as a message ID. Decryption fails if the ciphertext
//! is moved to a different context.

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
pub use self::master_keys::{MasterKeyError, MasterKeys, read_private};
