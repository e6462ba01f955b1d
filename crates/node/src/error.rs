//! Defines the errors that can occur while a node starts, along with helpers for building the
//! errors that are returned to clients.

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
    #[error("this node was removed from the cluster while it was starting")]
    Removed(Departure),
    #[error("could not bootstrap the metadata group: {reason}")]
    MetaNotBootstrapped { reason: String },
}

/// The circumstances in which a node was removed from its cluster.
#[derive(Clone, Copy, Debug)]
pub struct Departure {
    /// Whether this process had reached another member. Otherwise, the node was removed while it was
    /// offline.
    pub was_running: bool,
    /// Whether this node has seen all of its shards move to other members.
    pub is_drained: bool,
}

pub fn unavailable(reason: &'static str) -> ServiceError {
    ServiceError::Unavailable { reason }
}

pub fn internal(reason: &str) -> ServiceError {
    ServiceError::Internal {
        reason: reason.to_owned(),
    }
}

/// Converts a failed read from the state store into the error returned to the client.
///
/// The caller does not need to do anything else, because a state store failure stops the node.
pub fn failed_read(error: StoreError) -> ServiceError {
    ServiceError::Internal {
        reason: error.to_string(),
    }
}

/// Builds the error to return when the metadata group responds to a command with the wrong kind of
/// outcome.
pub fn unexpected_outcome(outcome: &Outcome) -> ServiceError {
    tracing::debug!(
        ?outcome,
        "a metadata command returned an unexpected outcome"
    );
    internal("the metadata group returned an unexpected outcome")
}
