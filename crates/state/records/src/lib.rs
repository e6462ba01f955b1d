//! A replicated record store for users, roles, topics, subscriptions and keys.
//!
//! Records are stored in the metadata group, whose state machine treats them as opaque. The state
//! machine applies a [`Change`] only if the affected records still have the expected revisions. See
//! [ADR 16] for the design.
//!
//! Most callers only need [`Records::get`], [`Records::list`] and [`Records::update`].
//!
//! [ADR 16]: ../../../../docs/internals/adr/0016-identities-are-records.md

mod change;
mod encrypted;
mod key;
mod store;
pub mod testing;

pub use self::change::{Change, Record, Redacted};
pub use self::encrypted::{encrypted_by, join_encrypted, split_encrypted};
pub use self::key::{RecordKey, RecordKind};
pub use self::store::{ChangeError, RecordError, Records, TypedRecords};
