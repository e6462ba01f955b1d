//! Stores backups in a directory or an S3 bucket, and implements `squorum backup` in [`commands`].
//!
//! | Path | Contents |
//! |---|---|
//! | `backups/ID.manifest` | The manifest of one backup. It is written last. |
//! | `chunks/AB/DIGEST` | A chunk, which any number of backups may share. `AB` is the start of the digest. |
//! | `locks/NAME` | A [lock](lock) of a running `create` or `prune` |
//!
//! Every function in this crate blocks. The repository transfers several objects at a time on its own
//! runtime.

pub mod commands;
mod create;
mod error;
mod id;
mod location;
mod lock;
mod moved;
mod prune;
mod repository;
mod restore;
mod retention;
mod source;
mod store;
mod verify;

pub use self::create::{CreateOptions, Created, create, has_earlier_backup};
pub use self::error::RepositoryError;
pub use self::id::BackupId;
pub use self::location::Location;
pub use self::prune::{Pruned, prune};
pub use self::repository::Repository;
pub use self::restore::{Destination, load, read_outline};
pub use self::retention::Retention;
pub use self::source::{Capture, ChunkPage, LocalSource, Source};
pub use self::store::{AddressingStyle, S3Encryption, S3Keys, S3Options};
pub use self::verify::verify;

/// Receives updates from a long operation.
pub trait Progress: Sync {
    /// Sets the total amount of work. The unit depends on the operation.
    fn start(&self, total: u64);

    fn advance(&self, amount: u64);

    /// Explains a delay.
    fn note(&self, message: &str);
}
