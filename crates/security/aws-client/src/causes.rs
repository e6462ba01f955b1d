//! Extracts the useful message from a chain of errors.

use std::error::Error;

use aws_smithy_types::error::ErrorMetadata;

/// Returns the message of the innermost error. The SDK wraps the useful message in several generic
/// errors.
pub fn root_cause(error: &(dyn Error + 'static)) -> String {
    let chain = std::iter::successors(Some(error), |error| (*error).source());
    let cause = chain.last().unwrap_or(error);
    let message = cause.downcast_ref().and_then(ErrorMetadata::message);
    message.map_or_else(|| cause.to_string(), str::to_owned)
}
