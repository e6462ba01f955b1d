//! The wire protocols that the AWS services share: AWS JSON 1.0 and the older Query protocol.
//!
//! Action handlers work only with JSON. A Query protocol request is translated to JSON before it
//! reaches its handler, and the response is translated back. The translation uses
//! [tables](query::Layout) generated from the service model. As a result, both protocols share a
//! single implementation of the validation rules.
//!
//! Lambda and EventBridge Scheduler use [REST with JSON](rest) instead.

mod decode_error;
mod fault;
mod json;
pub mod query;
mod response;
pub mod rest;

use http::request::Parts;
use http::{HeaderName, HeaderValue, Method, header};
use squorum_types::limits::MESSAGE_BYTES_MAX;

pub use self::decode_error::{DecodeError, echo, truncate};
pub use self::fault::Fault;
pub use self::json::parse;
pub use self::response::ResponseClass;
pub use self::response::{EncodeError, Response};

/// Maximum size of a request body, chosen so that every valid request fits.
///
/// A JSON escape sequence can use six bytes to encode a single byte, so a 1 MiB message can take up
/// to 6 MiB in a request. We allow another 1 MiB for the other parameters.
pub const BODY_BYTES_MAX: usize = 6 * MESSAGE_BYTES_MAX + 1024 * 1024;

/// The protocol of a request, as determined from its method, URL and headers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    Json,
    /// The Query protocol. Requests are form-encoded, and the response format depends on the
    /// `Accept` header.
    Query(query::ResponseFormat),
    /// The request does not use an AWS protocol. For example, it comes from a browser or a health
    /// probe.
    None,
}

impl Protocol {
    pub fn error_response(
        self,
        namespace: query::Namespace,
        fault: &Fault,
        request_id: &str,
    ) -> Response {
        match self {
            Protocol::Json | Protocol::None => Response::json_fault(fault),
            Protocol::Query(format) => format.error_response(namespace, fault, request_id),
        }
    }
}

/// Determines the protocol of a request. The content type is checked first, because some Query
/// protocol clients also send an `X-Amz-Target` header.
pub fn protocol_of(head: &Parts) -> Protocol {
    let is_post = head.method == Method::POST;
    let query = Protocol::Query(response_format_of(head));
    if is_post
        && begins_with(
            head,
            header::CONTENT_TYPE,
            "application/x-www-form-urlencoded",
        )
    {
        return query;
    }
    let is_json = begins_with(head, header::CONTENT_TYPE, "application/x-amz-json");
    if is_post && (is_json || head.headers.contains_key("x-amz-target")) {
        return Protocol::Json;
    }
    match query::has_action_parameter(head.uri.query().unwrap_or("")) {
        true => query,
        false => Protocol::None,
    }
}

fn response_format_of(head: &Parts) -> query::ResponseFormat {
    match begins_with(head, header::ACCEPT, "application/json") {
        true => query::ResponseFormat::Json,
        false => query::ResponseFormat::Xml,
    }
}

fn begins_with(head: &Parts, name: HeaderName, prefix: &str) -> bool {
    let value = head
        .headers
        .get(name)
        .map_or(&b""[..], HeaderValue::as_bytes);
    let start = value.get(..prefix.len());
    start.is_some_and(|start| start.eq_ignore_ascii_case(prefix.as_bytes()))
}
