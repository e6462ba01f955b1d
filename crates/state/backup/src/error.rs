use squorum_store::StoreError;
use thiserror::Error;

/// The reason that a backup cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum FormatError {
    #[error("it is not a Squorum backup manifest")]
    NotAManifest,
    #[error("it has format version {0}, which requires a newer version of Squorum")]
    NewerFormat(u32),
    #[error("it was taken at feature level {0}, which requires a newer version of Squorum")]
    NewerFeatureLevel(u32),
    #[error("its contents do not match its checksum")]
    Checksum,
    #[error("{0}")]
    Invalid(String),
}

impl From<StoreError> for FormatError {
    fn from(error: StoreError) -> FormatError {
        FormatError::Invalid(match error {
            StoreError::Corruption(reason) => reason,
            other => other.to_string(),
        })
    }
}
