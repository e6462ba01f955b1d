//! Encryption at rest: the gateway seals what clients send and what is secret of users before anything is
//! proposed, so that logs, state, snapshots and what nodes say to each other hold ciphertext.
//!
//! ```text
//! keys       the keys of accounts, and the data keys made from them
//! content    what of a message is sealed
//! rows       records of meta that hold secrets
//! service    the KMS keys that queues name
//! data_keys  unwraps the data keys of stored messages
//! unreadable the messages whose data keys are unavailable
//! state      whether this node can encrypt and decrypt
//! ```
//!
//! `apply` looks into nothing that is sealed, and needs no key.

mod content;
mod data_keys;
mod keys;
mod rows;
mod service;
mod state;
mod unreadable;

pub(crate) use self::content::{OpenError, kms_data_key_of, label_of};
pub(crate) use self::keys::{Encryptor, MessageKey};
pub(crate) use self::rows::{encrypt_row, encrypted_by, is_secret};
pub use self::service::KmsOptions;
