//! Takes backups of the cluster, restores them, and salvages the data of stopped nodes.
//!
//! ```text
//! moment     pauses all leaders, so that their snapshots show the same moment
//! leader     a leader's part in that pause
//! snapshots  holds a leader's snapshots and reads chunks from them
//! restore    loads a backup into the cluster through the Raft logs
//! admission  checks that the cluster can accept a backup
//! growth     adds the shards that a backup needs, and prepares shards that are added later
//! salvage    combines the replicas of stopped nodes
//! ```
//!
//! Nodes never access the place where backups are stored. The command line moves the chunks between
//! the admin port and that place. See ADR 23 for the design.

mod admission;
mod growth;
mod history;
mod leader;
mod moment;
mod restore;
pub mod salvage;
mod shard_steps;
mod snapshots;

use squorum_store::StoreError;
use squorum_types::service::ServiceError;
use thiserror::Error;

pub use self::admission::{RestorePlan, WrappedKey};
pub use self::moment::{ChunkPage, ChunkPlace, Moment, PAUSE_DEFAULT, PAUSE_MAX, SnapshotId};
pub use self::restore::{GroupProgress, RestoredKey};
pub(crate) use self::snapshots::HeldSnapshots;
use crate::error::failed_read;
use crate::proposals::OperationError;

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum BackupError {
    /// The same request may succeed later.
    #[error("{0}")]
    Unavailable(String),
    /// The request cannot succeed in the cluster's current state.
    #[error("{0}")]
    Rejected(String),
}

impl From<ServiceError> for BackupError {
    fn from(error: ServiceError) -> BackupError {
        match error {
            ServiceError::Unavailable { reason } => BackupError::Unavailable(reason.to_owned()),
            ServiceError::DiskFull { reason } => BackupError::Unavailable(reason),
            ServiceError::Internal { reason } => BackupError::Rejected(reason),
            other => BackupError::Unavailable(other.to_string()),
        }
    }
}

impl From<OperationError> for BackupError {
    fn from(error: OperationError) -> BackupError {
        ServiceError::from(error).into()
    }
}

impl From<StoreError> for BackupError {
    fn from(error: StoreError) -> BackupError {
        failed_read(error).into()
    }
}
