//! Takes backups of the cluster, restores them, and salvages the data of stopped nodes.
//!
//! ```text
//! moment     pauses all leaders, so that their snapshots show the same moment
//! leader     a leader's part in that pause
//! snapshots  holds a leader's snapshots and reads chunks from them
//! secrets    keeps plaintext secrets from callers who may not read them
//! restore    loads a backup into the cluster through the Raft logs
//! admission  checks that the cluster can accept a backup
//! space      keeps a restore within the space on the disks
//! growth     adds the shards that a backup needs
//! salvage    combines the replicas of stopped nodes
//! ```
//!
//! Nodes never access the place where backups are stored. The command line moves the chunks between
//! the admin port and that place. See ADR 23 for the design.

mod admission;
mod capture;
mod growth;
mod history;
mod leader;
mod restore;
pub mod salvage;
mod secrets;
mod shard_steps;
mod snapshots;
mod space;

use std::fmt;
use std::sync::Arc;

use squorum_host::Node;
use squorum_node::error::failed_read;
use squorum_node::requests::OperationError;
use squorum_store::StoreError;
use squorum_types::service::ServiceError;
use thiserror::Error;

pub use self::admission::{RestorePlan, WrappedKey};
pub use self::capture::{
    ChunkPage, ChunkPlace, ClusterSnapshot, PAUSE_DEFAULT, PAUSE_MAX, SnapshotId,
};
pub use self::restore::{GroupProgress, RestoredKey};
pub(crate) use self::snapshots::HeldSnapshots;
use crate::monitor::Monitor;

/// Takes backups of the cluster and restores them.
pub struct Backups {
    node: Arc<Node>,
    monitor: Arc<Monitor>,
    pub(crate) snapshots: Arc<HeldSnapshots>,
}

impl Backups {
    pub(crate) fn new(node: Arc<Node>, monitor: Arc<Monitor>) -> Backups {
        let snapshots = Arc::new(HeldSnapshots::new(
            node.apply_on,
            node.pacer.job(0..=u64::MAX),
        ));
        Backups {
            node,
            monitor,
            snapshots,
        }
    }
}

impl fmt::Debug for Backups {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Backups").finish_non_exhaustive()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum BackupError {
    /// The same request may succeed later.
    #[error("{0}")]
    Unavailable(String),
    /// The request cannot succeed in the cluster's current state.
    #[error("{0}")]
    Rejected(String),
    #[error(
        "the backup would reveal secret access keys, because no master key encrypts them yet; give \
         every node a master key with --master-key-file, or grant this user the permission \
         squorum:BackupSecrets"
    )]
    PlaintextSecrets,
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
