//! Explains the errors of S3 and of compatible services.
//!
//! The services disagree about statuses, so most decisions rest on the error code.

use std::error::Error;

use aws_sdk_s3::error::{ProvideErrorMetadata, SdkError};
use http::StatusCode;
use squorum_aws_client::root_cause;
use squorum_client::aws::Element;

use crate::store::StoreError;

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

/// Converts the error of a request's last attempt. `service` is the name to use if it did not respond.
pub(super) fn explain<E>(error: &SdkError<E>, service: &str) -> StoreError
where
    E: ProvideErrorMetadata + Error + 'static,
{
    let Some(response) = error.raw_response().filter(|it| !it.status().is_success()) else {
        return StoreError::Other(match error {
            SdkError::DispatchFailure(failure) if failure.is_timeout() => {
                format!("{service} did not respond in time")
            }
            SdkError::DispatchFailure(failure) if failure.is_io() => {
                format!("{service}: {}", root_cause(error))
            }
            _ => root_cause(error),
        });
    };
    // The SDK drops all elements except the code and the message.
    let more = response.body().bytes().and_then(Element::parse);
    let more = more.unwrap_or_default();
    let (status, code) = (response.status().as_u16(), error.code().unwrap_or_default());
    let reason = match (code, StatusCode::from_u16(status)) {
        ("", Ok(status)) => format!("the service responded with HTTP {status}"),
        // Google Cloud Storage has the specific text in `Details`.
        _ => format!(
            "{code}: {} {}",
            error.message().unwrap_or_default(),
            more.text_of("Details")
        ),
    };
    let reason = String::from_iter(reason.trim_end().chars().take(MESSAGE_CHARACTERS_MAX));
    let region = response.headers().get("x-amz-bucket-region");
    classify(
        status,
        code,
        reason,
        region.unwrap_or(more.text_of("Region")),
    )
}

fn classify(status: u16, code: &str, reason: String, region: &str) -> StoreError {
    if RETAINED.contains(&code) || RETAINED_PHRASES.iter().any(|it| reason.contains(it)) {
        return StoreError::Retained(reason);
    }
    let advice = match (status, code) {
        (404, "" | "NoSuchKey" | "NotFound") => return StoreError::Missing,
        (_, "InvalidObjectState") => return StoreError::Archived,
        (_, "AccessDenied") => return StoreError::Denied(reason),
        (
            _,
            "SecondLevelDomainForbidden" | "PathStyleDomainForbidden" | "VirtualHostDomainRequired",
        ) => "the service needs the bucket in the host name, so set --s3-addressing-style virtual"
            .to_owned(),
        (301 | 307, _) | (_, "AuthorizationHeaderMalformed") if !region.is_empty() => {
            format!("the bucket is in the region {region}, so set --s3-region {region}")
        }
        (301, _) | (_, "InvalidRegionName") => "check --s3-region".to_owned(),
        (407, _) => "check the user and the password in HTTP_PROXY".to_owned(),
        _ => return StoreError::Other(reason),
    };
    advise(&reason, &advice)
}

pub(super) fn advise(reason: &str, advice: &str) -> StoreError {
    StoreError::Other(format!("{}; {advice}", reason.trim_end_matches('.')))
}
