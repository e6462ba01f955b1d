//! The record store: rows of the metadata group that hold users, roles, topics, subscriptions and keys.
//!
//! The metadata state machine does not interpret these rows. It only applies a [`Change`] if the
//! revisions that it expects still hold; see [ADR 16]. Callers use [`Records::get`], [`Records::list`]
//! and [`Records::update`].
//!
//! [ADR 16]: ../../../../docs/internals/adr/0016-identities-are-records.md

mod change;
mod key;
mod store;
pub mod testing;

pub use self::change::{Change, Hidden, Record};
pub use self::key::{RecordKey, RecordKind};
pub use self::store::{ChangeError, RecordError, Records};
