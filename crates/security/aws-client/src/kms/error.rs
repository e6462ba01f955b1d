//! Classifies failed KMS calls.
//!
//! Only errors that are known to be caused by the key are treated as permanent. All other errors,
//! including expired credentials and unknown error codes, are treated as transient and can be
//! retried.

use std::error::Error;

use aws_sdk_kms::error::{ProvideErrorMetadata, SdkError};
use aws_smithy_runtime_api::client::orchestrator::HttpResponse;
use squorum_types::service::KeyDenial;
use thiserror::Error;

/// Maximum length of an error message from the KMS. The message is included in logs, status
/// findings and responses.
const MESSAGE_CHARACTERS_MAX: usize = 500;
const CAUSES_MAX: usize = 8;

/// An error from generating or decrypting a data key.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum KmsError {
    /// The KMS is unreachable, or it failed for a reason unrelated to the key.
    #[error("the KMS is unavailable: {0}")]
    Unavailable(String),
    #[error(transparent)]
    Rejected(#[from] KmsDenial),
}

/// A KMS error that is returned to the SQS client, together with the original message.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("{message}")]
pub struct KmsDenial {
    pub kind: KeyDenial,
    pub message: String,
}

impl KmsError {
    /// Returns `true` if the call might succeed on retry, without any change to the key or its
    /// policy.
    pub fn is_transient(&self) -> bool {
        match self {
            KmsError::Unavailable(_) => true,
            KmsError::Rejected(rejection) => rejection.kind == KeyDenial::Throttled,
        }
    }

    fn from_response(status: u16, code: &str, message: &str) -> KmsError {
        let kind = match code {
            "AccessDeniedException"
            | "AccessDenied"
            | "IncorrectKeyException"
            | "InvalidCiphertextException" => KeyDenial::AccessDenied,
            "DisabledException" => KeyDenial::Disabled,
            "InvalidKeyUsageException" => KeyDenial::InvalidKeyUsage,
            "KMSInvalidStateException" => KeyDenial::InvalidState,
            "NotFoundException" | "InvalidArnException" => KeyDenial::NotFound,
            "OptInRequired" => KeyDenial::OptInRequired,
            "ThrottlingException" | "Throttling" => KeyDenial::Throttled,
            _ => {
                let response = format!("received HTTP {status} {code} {message}");
                return KmsError::Unavailable(printable(response.trim_end()));
            }
        };
        let message = printable(if message.is_empty() { code } else { message });
        KmsError::Rejected(KmsDenial { kind, message })
    }
}

/// A failed KMS request.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) error: KmsError,
    /// Whether the request might succeed after the credentials are reloaded.
    pub(crate) may_be_stale_credentials: bool,
}

impl Failure {
    pub(crate) fn malformed(reason: &str) -> Failure {
        Failure {
            error: KmsError::Unavailable(format!("malformed response: {reason}")),
            may_be_stale_credentials: false,
        }
    }
}

impl<E: ProvideErrorMetadata + Error + 'static> From<SdkError<E, HttpResponse>> for Failure {
    fn from(error: SdkError<E, HttpResponse>) -> Failure {
        let Some(status) = error.raw_response().map(|raw| raw.status().as_u16()) else {
            let is_network = matches!(&error, SdkError::DispatchFailure(failure)
                if failure.is_io() || failure.is_timeout());
            return Failure {
                error: KmsError::Unavailable(causes(&error)),
                may_be_stale_credentials: !is_network,
            };
        };
        let (code, message) = (error.code(), error.message());
        let error = KmsError::from_response(status, code.unwrap_or(""), message.unwrap_or(""));
        let may_be_stale_credentials = match &error {
            KmsError::Unavailable(_) => status < 500,
            KmsError::Rejected(rejection) => rejection.kind == KeyDenial::AccessDenied,
        };
        Failure {
            error,
            may_be_stale_credentials,
        }
    }
}

/// Formats the underlying causes of an SDK error. The outermost errors are skipped, because they
/// only say what kind of failure occurred.
fn causes(error: &(dyn Error + 'static)) -> String {
    let chain = std::iter::successors(Some(error), |error| (*error).source());
    let chain: Vec<String> = chain.take(CAUSES_MAX).map(ToString::to_string).collect();
    let categories = 2.min(chain.len() - 1);
    printable(&chain[categories..].join(": "))
}

fn printable(text: &str) -> String {
    let characters = text.chars().take(MESSAGE_CHARACTERS_MAX);
    characters
        .map(|character| {
            if character.is_control() {
                ' '
            } else {
                character
            }
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_errors_about_the_key_are_permanent() {
        for (status, code, is_transient) in [
            (400, "DisabledException", false),
            (400, "AccessDeniedException", false),
            (400, "NotFoundException", false),
            (400, "ThrottlingException", true),
            (400, "ExpiredTokenException", true),
            (400, "LimitExceededException", true),
            (429, "TooManyRequestsException", true),
            (418, "SomethingNew", true),
            (403, "", true),
            (500, "KMSInternalException", true),
        ] {
            let error = KmsError::from_response(status, code, "");
            assert_eq!(error.is_transient(), is_transient, "{code}");
        }
    }

    #[test]
    fn messages_are_kept_without_control_characters() {
        let error = KmsError::from_response(400, "NotFoundException", "No alias\na.\u{1b}");
        assert_eq!(error.to_string(), "No alias a. ");
    }
}
