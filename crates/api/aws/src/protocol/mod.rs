//! What goes over the wire, whatever service is asked: AWS JSON 1.0, and the older Query protocol in front
//! of it.
//!
//! Handlers know JSON alone. A request of the Query protocol is translated to JSON before its handler sees it
//! and the response translated back, by [tables](query::Layout) generated from the service's model; so both
//! protocols have the same rules, in one place.

mod fault;
mod json;
pub(crate) mod query;
mod response;
mod unreadable;

use http::request::Parts;
use http::{HeaderName, HeaderValue, Method, header};
use squorum_types::limits::MESSAGE_BYTES_MAX;

pub(crate) use self::fault::Fault;
pub(crate) use self::json::parse;
pub use self::response::ResponseClass;
pub(crate) use self::response::{Response, Unwritable};
pub(crate) use self::unreadable::{Unreadable, echo, start_of};

/// Longest request body. A message of one mebibyte may take six in JSON, where an escape makes six
/// characters of one; the seventh is for the rest of the request. No valid request is longer.
pub(crate) const BODY_BYTES_MAX: usize = 6 * MESSAGE_BYTES_MAX + 1024 * 1024;

/// What a request's head says about its protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Protocol {
    Json,
    /// Requests are forms; responses are in the notation that the client accepts.
    Query(query::Notation),
    /// Neither: a browser or a probe.
    None,
}

impl Protocol {
    pub(crate) fn refuse(
        self,
        namespace: query::Namespace,
        fault: &Fault,
        request_id: &str,
    ) -> Response {
        match self {
            Protocol::Json | Protocol::None => Response::json_fault(fault),
            Protocol::Query(notation) => notation.refuse(namespace, fault, request_id),
        }
    }
}

/// The content type decides before everything else: some clients of the Query protocol send a target
/// header too.
pub(crate) fn protocol_of(head: &Parts) -> Protocol {
    let is_post = head.method == Method::POST;
    let query = Protocol::Query(notation_of(head));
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
    match query::names_action(head.uri.query().unwrap_or("")) {
        true => query,
        false => Protocol::None,
    }
}

fn notation_of(head: &Parts) -> query::Notation {
    match begins_with(head, header::ACCEPT, "application/json") {
        true => query::Notation::Json,
        false => query::Notation::Xml,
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
