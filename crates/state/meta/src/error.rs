use squorum_store::StoreError;
use thiserror::Error;

use crate::FeatureLevelError;

/// An error that prevents this node from applying the metadata group's log. Every such error is
/// fatal, because skipping an entry would make the replicas diverge.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum MetaError {
    #[error(transparent)]
    Store(#[from] StoreError),

    /// The entry was written by a newer version of Squorum.
    #[error("the metadata log contains {what} that this version of squorum does not support")]
    UnknownEntry { what: &'static str },

    /// The stored state was written by a newer version of Squorum.
    #[error(
        "the stored metadata has format {format}, but this version of squorum supports only \
         format {known}"
    )]
    UnknownFormat { format: u32, known: u32 },

    #[error(transparent)]
    FeatureLevel(#[from] FeatureLevelError),
}

impl From<MetaError> for StoreError {
    /// Converts the error for callers that can only return a `StoreError`.
    fn from(error: MetaError) -> Self {
        match error {
            MetaError::Store(error) => error,
            other => StoreError::Corruption(other.to_string()),
        }
    }
}
