//! Adapts the SDK's requests and responses to services other than Amazon S3, and to what may stand
//! between us and the service.

use aws_sdk_s3::config::interceptors::{
    BeforeDeserializationInterceptorContextMut, BeforeTransmitInterceptorContextMut,
};
use aws_sdk_s3::config::{ConfigBag, Intercept, RuntimeComponents};
use aws_sdk_s3::error::BoxError;
use aws_sdk_s3::primitives::SdkBody;
use http::StatusCode;
use squorum_client::aws::Element;

pub(super) const NOT_A_LISTING: &str = "the response is not a complete list of objects; check that \
     --s3-endpoint is the URL of the S3 API, and that it does not include the bucket";
const NOT_FROM_THE_SERVICE: &str = "the response is a web page; check --s3-endpoint and any proxy";
const LISTING_ROOT: &str = "ListBucketResult";

/// The subject of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Subject {
    Listing,
    Object,
}

/// The result of inspecting the body of a successful response.
#[derive(Debug, PartialEq, Eq)]
enum Body {
    Usable,
    /// A listing, in a form that the SDK reads completely.
    Listing(String),
    Error,
    Unusable(&'static str),
}

impl Intercept for Subject {
    fn name(&self) -> &'static str {
        "S3-compatible services"
    }

    fn modify_before_signing(
        &self,
        context: &mut BeforeTransmitInterceptorContextMut<'_>,
        _components: &RuntimeComponents,
        _config: &mut ConfigBag,
    ) -> Result<(), BoxError> {
        // The SDK names the operation in a parameter that some services reject.
        let request = context.request_mut();
        let uri = request.uri().split_once("?x-id=");
        if let Some(uri) = uri.map(|(uri, _)| uri.to_owned()) {
            request.set_uri(uri)?;
        }
        Ok(())
    }

    fn modify_before_deserialization(
        &self,
        context: &mut BeforeDeserializationInterceptorContextMut<'_>,
        _components: &RuntimeComponents,
        _config: &mut ConfigBag,
    ) -> Result<(), BoxError> {
        let response = context.response_mut();
        if !response.status().is_success() {
            return Ok(());
        }
        if response.headers().get("x-oss-delete-marker") == Some("true") {
            response.headers_mut().insert("x-amz-delete-marker", "true");
        }
        let bytes = response.body().bytes().unwrap_or_default();
        let body = match self {
            Subject::Listing => inspect_listing(bytes),
            Subject::Object if response.headers().contains_key("etag") => Body::Usable,
            Subject::Object => inspect_object(bytes),
        };
        match body {
            Body::Usable => {}
            Body::Listing(text) => {
                // The SDK compares this header with the new body.
                response.headers_mut().remove("content-length");
                *response.body_mut() = SdkBody::from(text);
            }
            Body::Error => *response.status_mut() = StatusCode::BAD_REQUEST.into(),
            Body::Unusable(reason) => return Err(reason.into()),
        }
        Ok(())
    }
}

/// The SDK silently stops reading where a document is cut off or has a character that XML prohibits.
/// An incomplete list of manifests would make `prune` delete chunks that are in use.
fn inspect_listing(body: &[u8]) -> Body {
    let is_prohibited = |it: char| {
        matches!(it, '\0'..'\x20' | '\u{fffe}' | '\u{ffff}') && !matches!(it, '\t' | '\n' | '\r')
    };
    let text = String::from_utf8_lossy(body);
    let text = text.trim_start().replace(is_prohibited, "\u{fffd}");
    match Element::parse(text.as_bytes()).map(|root| root.name) {
        Some(root) if root == "Error" => Body::Error,
        Some(root) if root == LISTING_ROOT => Body::Listing(text),
        // Some services have another name for the root of a version 2 listing.
        Some(root) if root.starts_with("ListBucket") => {
            let text = text.replace(&format!("<{root}"), &format!("<{LISTING_ROOT}"));
            Body::Listing(text.replace(&format!("</{root}"), &format!("</{LISTING_ROOT}")))
        }
        _ => Body::Unusable(NOT_A_LISTING),
    }
}

/// The SDK would take a web page for an object or for the confirmation of an upload.
fn inspect_object(body: &[u8]) -> Body {
    let body = body.trim_ascii_start();
    let starts_with = |start: &str| {
        let found = body.get(..start.len());
        found.is_some_and(|it| it.eq_ignore_ascii_case(start.as_bytes()))
    };
    if starts_with("<!doctype") || starts_with("<html") {
        return Body::Unusable(NOT_FROM_THE_SERVICE);
    }
    let is_xml = starts_with("<?xml") || starts_with("<Error");
    match is_xml && Element::parse(body).is_some_and(|root| root.name == "Error") {
        true => Body::Error,
        false => Body::Usable,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listing_that_is_cut_off_anywhere_is_unusable() {
        let listing =
            b"<?xml version=\"1.0\"?>\n<ListBucketResult><IsTruncated>false</IsTruncated>\
            <Contents><Key>a&amp;\x07\xe9</Key></Contents></ListBucketResult>";
        assert!(matches!(inspect_listing(listing), Body::Listing(_)));
        for length in 0..listing.len() {
            let found = inspect_listing(&listing[..length]);
            assert_eq!(found, Body::Unusable(NOT_A_LISTING), "{length}");
        }
    }

    #[test]
    fn the_root_of_a_listing_gets_the_name_that_the_sdk_expects() {
        let expected = Body::Listing("<ListBucketResult></ListBucketResult>".to_owned());
        let found = inspect_listing(b"<ListBucketV2Result></ListBucketV2Result>");
        assert_eq!(found, expected);
    }
}
