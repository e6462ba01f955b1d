//! Why a node cannot start.

use squorum_cluster::BootstrapError;
use squorum_consensus::{InitializeError, StartError};
use squorum_meta::{MetaError, Outcome};
use squorum_store::StoreError;
use squorum_types::service::ServiceError;
use thiserror::Error;

#[derive(Debug, Error)]
pub enum NodeError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Meta(#[from] MetaError),
    #[error(transparent)]
    Start(#[from] StartError),
    #[error(transparent)]
    Initialize(#[from] InitializeError),
    #[error(transparent)]
    Bootstrap(#[from] BootstrapError),
    #[error(
        "this node was taken out of its cluster and is never a member again: empty its data directory \
         and start it to come back as a new node"
    )]
    Expelled,
    #[error("meta refuses to be founded: {reason}")]
    MetaNotBootstrapped { reason: String },
}

pub(crate) fn unavailable(reason: &'static str) -> ServiceError {
    ServiceError::Unavailable { reason }
}

pub(crate) fn internal(reason: &str) -> ServiceError {
    ServiceError::Internal {
        reason: reason.to_owned(),
    }
}

/// A failed read. The store's failures end the node by themselves; the client is told of one.
pub(crate) fn failed_read(error: StoreError) -> ServiceError {
    ServiceError::Internal {
        reason: error.to_string(),
    }
}

/// Returns the error for an outcome that does not match the proposed metadata command.
pub(crate) fn unexpected_outcome(outcome: &Outcome) -> ServiceError {
    internal(&format!("meta answered {outcome:?}"))
}
