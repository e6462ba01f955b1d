use std::borrow::Cow;

use bytes::Bytes;
use http::HeaderValue;
use serde::Serialize;
use squorum_pipeline::Outcome;
use squorum_types::service::Delivery;

use super::Fault;

const JSON: HeaderValue = HeaderValue::from_static("application/x-amz-json-1.0");
const XML: HeaderValue = HeaderValue::from_static("text/xml");

/// How a request ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResponseClass {
    Success,
    /// The request was wrong, or what it is about is not there.
    ClientError,
    /// Refused for now; SDKs retry it.
    Throttled,
    /// No quorum, no leader in time, or no memory; SDKs retry it.
    Unavailable,
    /// This side failed.
    Internal,
    /// The client went before its answer was ready.
    Abandoned,
}

impl ResponseClass {
    pub const ALL: [ResponseClass; 6] = [
        ResponseClass::Success,
        ResponseClass::ClientError,
        ResponseClass::Throttled,
        ResponseClass::Unavailable,
        ResponseClass::Internal,
        ResponseClass::Abandoned,
    ];

    pub const fn as_str(self) -> &'static str {
        match self {
            ResponseClass::Success => "success",
            ResponseClass::ClientError => "client_error",
            ResponseClass::Throttled => "throttled",
            ResponseClass::Unavailable => "unavailable",
            ResponseClass::Internal => "internal",
            ResponseClass::Abandoned => "abandoned",
        }
    }
}

/// A result that cannot be written as JSON, which is a fault of this side.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Unwritable;

/// What goes back to the client. `delivery` is confirmed when the client has all of it.
#[derive(Debug)]
pub(crate) struct Response {
    pub(crate) status: u16,
    /// The class that the response counts as.
    pub(crate) class: ResponseClass,
    pub(crate) content_type: HeaderValue,
    /// `x-amzn-query-error`.
    pub(crate) query_error: Option<HeaderValue>,
    pub(crate) body: Bytes,
    pub(crate) delivery: Option<Delivery>,
    pub(crate) closes_connection: bool,
    /// Code and text of an error.
    pub(crate) error: Option<(&'static str, String)>,
}

impl Response {
    /// A success without members.
    pub(crate) fn empty() -> Response {
        Response::success(JSON, Bytes::new())
    }

    pub(crate) fn json(result: &impl Serialize) -> Result<Response, Unwritable> {
        Response::json_of_size(result, 256)
    }

    /// As [`json`](Self::json), with a guess of the size to save copies.
    pub(crate) fn json_of_size(
        result: &impl Serialize,
        size_hint: usize,
    ) -> Result<Response, Unwritable> {
        let mut body = Vec::with_capacity(size_hint);
        match serde_json::to_writer(&mut body, result) {
            Ok(()) => Ok(Response::success(JSON, Bytes::from(body))),
            Err(error) => {
                tracing::error!(%error, "cannot write a response");
                Err(Unwritable)
            }
        }
    }

    pub(crate) fn success(content_type: HeaderValue, body: Bytes) -> Response {
        Response {
            status: 200,
            class: ResponseClass::Success,
            content_type,
            query_error: None,
            body,
            delivery: None,
            closes_connection: false,
            error: None,
        }
    }

    /// An error as AWS JSON 1.0 has it.
    pub(super) fn json_fault(fault: &Fault) -> Response {
        #[derive(Serialize)]
        struct ErrorBody<'a> {
            __type: &'a str,
            #[serde(skip_serializing_if = "Option::is_none")]
            message: Option<&'a str>,
            #[serde(rename = "Message", skip_serializing_if = "Option::is_none")]
            capital_message: Option<&'a str>,
        }
        let message = fault.message.as_str();
        let body = ErrorBody {
            __type: fault.json_type,
            message: (!fault.has_capital_message).then_some(message),
            capital_message: fault.has_capital_message.then_some(message),
        };
        // Two texts can always be written.
        let body = serde_json::to_vec(&body).unwrap_or_default();
        let query_error = format!("{};{}", fault.query_code, fault.party());
        Response {
            query_error: HeaderValue::from_maybe_shared(Bytes::from(query_error)).ok(),
            ..Response::failure(fault, JSON, body.into())
        }
    }

    /// An error whose body has been written.
    pub(crate) fn failure(fault: &Fault, content_type: HeaderValue, body: Bytes) -> Response {
        Response {
            status: fault.status,
            class: fault.class,
            closes_connection: fault.closes_connection,
            error: Some((fault.query_code, fault.audit_message().to_owned())),
            ..Response::success(content_type, body)
        }
    }

    /// The response to a request that names no action, for example a GET of a queue's URL.
    pub(crate) fn unknown_operation() -> Response {
        Response {
            status: 404,
            class: ResponseClass::ClientError,
            ..Response::success(XML, Bytes::from_static(b"<UnknownOperationException/>\n"))
        }
    }
}

impl Outcome for Response {
    fn status(&self) -> u16 {
        self.status
    }

    fn error(&self) -> Option<(&'static str, Cow<'_, str>)> {
        let (code, message) = self.error.as_ref()?;
        Some((code, message.into()))
    }
}
