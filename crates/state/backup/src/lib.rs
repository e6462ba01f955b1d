//! The backup format, and the pure functions that build, check and repair backups.
//!
//! A backup holds the rows of every Raft group as they were at one moment. The rows are divided into
//! [chunks](chunk), each of which is named by its SHA-256 digest. A [`Manifest`] lists the chunks.
//! This crate performs no I/O apart from reading the views that it is given.

pub mod chunk;
mod digest;
mod error;
mod fields;
pub mod manifest;
mod outline;
pub mod repair;
mod verify;

pub use squorum_proto::backup::{
    ChunkReference, DamagedMessage, Group, Manifest, Position, QueueCounts,
};
pub use squorum_queue::StubRow;

pub use self::digest::Digest;
pub use self::error::FormatError;
pub use self::outline::{NeededKeys, Outline, Skeleton};
pub use self::verify::Verifier;

/// Occurs in the reason for which a node gives up a backup if another replica may still be intact.
pub const DAMAGED_REPLICA: &str = "its replica is damaged";
