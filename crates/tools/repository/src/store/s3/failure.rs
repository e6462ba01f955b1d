//! Interprets the error responses of S3 and of compatible services.
//!
//! The services disagree about statuses, so most decisions rest on the error code.

use bytes::Bytes;
use http::Response;
use squorum_client::aws::Element;

use crate::store::StoreError;

/// The codes of temporary errors whose status is a client error. Most of them mean that an upload was
/// interrupted or corrupted.
const TEMPORARY: [&str; 8] = [
    "BadDigest",
    "ClientDisconnect",
    "IncompleteBody",
    "InvalidDigest",
    "OperationAborted",
    "RequestTimeout",
    "SlowDown",
    "XAmzContentSHA256Mismatch",
];
/// The codes with which a service refuses to delete or replace an object that it must retain.
const RETAINED: [&str; 5] = [
    "FileImmutable",
    "ObjectLockedByBucketPolicy",
    "ObjectUnderActiveHold",
    "ObjectUnderRetention",
    "RetentionPolicyNotMet",
];
/// The phrases with which other services say the same under a general code.
const RETAINED_PHRASES: [&str; 2] = ["protected by object lock", "WORM protected"];
const MESSAGE_CHARACTERS_MAX: usize = 500;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Failure {
    Temporary(String),
    Permanent(StoreError),
}

pub(super) fn interpret(response: &Response<Bytes>) -> Failure {
    let error = Element::parse(response.body()).unwrap_or_default();
    let (status, code) = (response.status().as_u16(), error.text_of("Code"));
    let reason = match code {
        "" => format!("the service responded with HTTP {}", response.status()),
        // Google Cloud Storage has the specific text in `Details`.
        _ => format!(
            "{code}: {} {}",
            error.text_of("Message"),
            error.text_of("Details")
        ),
    };
    let reason = String::from_iter(reason.trim_end().chars().take(MESSAGE_CHARACTERS_MAX));
    // The statuses 501 and 507 mean a missing feature and a full disk.
    let is_busy = matches!(status, 408 | 429 | 499 | 500 | 502..=506 | 508..);
    if is_busy || TEMPORARY.contains(&code) {
        return Failure::Temporary(reason);
    }
    if RETAINED.contains(&code) || RETAINED_PHRASES.iter().any(|it| reason.contains(it)) {
        return Failure::Permanent(StoreError::Retained(reason));
    }
    let region = response.headers().get("x-amz-bucket-region");
    let region = region.and_then(|it| it.to_str().ok());
    let region = region.unwrap_or(error.text_of("Region"));
    let advice = match (status, code) {
        (404, "" | "NoSuchKey") => return Failure::Permanent(StoreError::Missing),
        (_, "InvalidObjectState") => return Failure::Permanent(StoreError::Archived),
        (
            _,
            "SecondLevelDomainForbidden" | "PathStyleDomainForbidden" | "VirtualHostDomainRequired",
        ) => "the service needs the bucket in the host name, so set --s3-addressing-style virtual"
            .to_owned(),
        (301 | 307, _) | (_, "AuthorizationHeaderMalformed") if !region.is_empty() => {
            format!("the bucket is in the region {region}, so set --s3-region {region}")
        }
        (301, _) | (_, "InvalidRegionName") => "check --s3-region".to_owned(),
        _ => return Failure::Permanent(StoreError::Other(reason)),
    };
    let reason = reason.trim_end_matches('.');
    Failure::Permanent(StoreError::Other(format!("{reason}; {advice}")))
}
