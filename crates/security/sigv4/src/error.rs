use thiserror::Error;

use crate::AmzDate;

/// An error from parsing or verifying a signature. The messages match those that AWS returns.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum SignatureError {
    #[error(
        "The request signature we calculated does not match the signature you provided. Check your AWS Secret Access Key and signing method. Consult the service documentation for details."
    )]
    DoesNotMatch,
    #[error("Signature expired: {signed_at} is now earlier than {earliest} ({now} - {}.)", span(*now, *earliest))]
    Expired {
        signed_at: AmzDate,
        earliest: AmzDate,
        now: AmzDate,
    },
    #[error("Signature not yet current: {signed_at} is still later than {latest} ({now} + {}.)", span(*latest, *now))]
    NotYetCurrent {
        signed_at: AmzDate,
        latest: AmzDate,
        now: AmzDate,
    },
    #[error("Credential should be scoped to a valid Region, not {0}.")]
    Region(String),
    #[error("Credential should be scoped to correct service: '{0}'.")]
    Service(String),
    #[error("Credential should be scoped with a valid terminator: 'aws4_request'")]
    Terminator,
    #[error(
        "Date in Credential scope does not match YYYYMMDD from ISO-8601 version of date from HTTP"
    )]
    Day,

    /// Required parts of the signature are missing. The message lists each of them.
    #[error("{0}")]
    Incomplete(String),
    #[error(
        "Credential must have exactly 5 slash-delimited elements, e.g. keyid/date/region/service/term, got '{0}'"
    )]
    Credential(String),
    #[error(
        "Date must be in ISO-8601 'basic format'. Got '{0}'. See http://en.wikipedia.org/wiki/ISO_8601"
    )]
    Date(String),
    #[error("X-Amz-Expires must be a number of seconds from 1 to 604800")]
    Expires,
    #[error("'Host' or ':authority' must be a 'SignedHeader' in the AWS Authorization.")]
    HostNotSigned,
    /// The request is signed in both the header and the query string, or it repeats a part of the
    /// signature.
    #[error(
        "Only one auth mechanism allowed; only the X-Amz-Algorithm query parameter, Signature query string parameter or the Authorization header should be specified"
    )]
    Ambiguous,
    /// The request uses an unsupported algorithm, such as Signature Version 2 or SigV4a.
    #[error(
        "The authorization mechanism you have provided is not supported. Please use AWS4-HMAC-SHA256."
    )]
    Unsupported,
}

/// The AWS error code for a [`SignatureError`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SignatureErrorKind {
    SignatureDoesNotMatch,
    IncompleteSignature,
}

impl SignatureError {
    pub fn kind(&self) -> SignatureErrorKind {
        match self {
            SignatureError::DoesNotMatch
            | SignatureError::Expired { .. }
            | SignatureError::NotYetCurrent { .. }
            | SignatureError::Region(_)
            | SignatureError::Service(_)
            | SignatureError::Terminator
            | SignatureError::Day => SignatureErrorKind::SignatureDoesNotMatch,
            SignatureError::Incomplete(_)
            | SignatureError::Credential(_)
            | SignatureError::Date(_)
            | SignatureError::Expires
            | SignatureError::HostNotSigned
            | SignatureError::Ambiguous
            | SignatureError::Unsupported => SignatureErrorKind::IncompleteSignature,
        }
    }
}

/// Formats the time between two timestamps for an error message. AWS always reports this in
/// minutes. We use seconds if the time is not a whole number of minutes, which can happen because a
/// presigned URL can have any lifetime.
fn span(later: AmzDate, earlier: AmzDate) -> String {
    let seconds = later.unix_seconds.saturating_sub(earlier.unix_seconds);
    match seconds % 60 {
        0 => format!("{} min", seconds / 60),
        _ => format!("{seconds} s"),
    }
}
