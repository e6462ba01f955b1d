use std::error::Error;

use squorum_backup::FormatError;
use thiserror::Error;

use crate::BackupId;

#[derive(Debug, Error)]
pub enum RepositoryError {
    #[error("cannot {action} {path}: {reason}")]
    Access {
        action: &'static str,
        path: String,
        reason: String,
    },
    #[error("cannot {action} {path}, because the target protects it from changes: {reason}")]
    Retained {
        action: &'static str,
        path: String,
        reason: String,
    },
    #[error("{0} is missing")]
    Missing(String),
    #[error(
        "cannot read {0}, because it is in an archive storage class such as GLACIER; restore the \
         object in the bucket first, and exclude the target from the lifecycle rule that archived it"
    )]
    Archived(String),
    #[error("cannot use {path}: {error}")]
    Damaged { path: String, error: FormatError },
    #[error("backup {id} is invalid: {error}")]
    Invalid { id: BackupId, error: FormatError },
    #[error(
        "{1}; nothing was deleted, because {0} is the newest backup of its cluster and may not be \
         restorable (create a new backup, or delete this one's manifest to give it up)"
    )]
    NewestUnusable(BackupId, Box<RepositoryError>),
    #[error(
        "{0}; nothing was deleted, because a backup there may need any of the chunks (make it \
         readable, or remove it from the target to give it up)"
    )]
    UnknownChunks(Box<RepositoryError>),
    #[error("{0}; the stored chunk is damaged or cannot be read, so back up to a new target")]
    Irreplaceable(Box<RepositoryError>),
    #[error(
        "{0} is locked by a running `squorum backup {1}`; if that command was interrupted, its lock \
         expires within two minutes"
    )]
    Locked(String, &'static str),
    #[error("the lock on {0} could not be renewed in time, so nothing more was changed")]
    LockLost(String),
    /// The node that was being read has stopped because of damage. Another node may take over.
    #[error("{0}")]
    DamagedReplica(String),
    /// The cluster or the data directories reported an error.
    #[error(transparent)]
    Other(Box<dyn Error + Send + Sync>),
}

impl RepositoryError {
    pub fn other(error: impl Into<Box<dyn Error + Send + Sync>>) -> RepositoryError {
        RepositoryError::Other(error.into())
    }

    pub(crate) fn access(
        action: &'static str,
        path: String,
        reason: impl ToString,
    ) -> RepositoryError {
        RepositoryError::Access {
            action,
            path,
            reason: reason.to_string(),
        }
    }
}
