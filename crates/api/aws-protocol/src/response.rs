use std::borrow::Cow;

use bytes::Bytes;
use http::HeaderValue;
use serde::Serialize;
use squorum_pipeline::Outcome;
use squorum_types::service::Delivery;

use super::Fault;

const JSON: HeaderValue = HeaderValue::from_static("application/x-amz-json-1.0");
const XML: HeaderValue = HeaderValue::from_static("text/xml");

/// Classifies the outcome of a request for the metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResponseClass {
    Success,
    /// The request was invalid or referred to a resource that does not exist.
    ClientError,
    /// The request was throttled. SDKs retry it automatically.
    Throttled,
    /// The request failed because there was no quorum, no leader was available in time, or there
    /// was not enough memory. SDKs retry it automatically.
    Unavailable,
    /// An internal server error occurred.
    Internal,
    /// The client disconnected before the response was ready.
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

/// An internal error indicating that a result could not be encoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EncodeError;

/// A response to a client.
///
/// If the response contains received messages, `delivery` is set. The delivery is confirmed once
/// the whole response has been sent.
#[derive(Debug)]
pub struct Response {
    pub status: u16,
    /// The class under which the response is counted in the request metrics.
    pub class: ResponseClass,
    pub content_type: HeaderValue,
    /// The value of the `x-amzn-query-error` header.
    pub query_error: Option<HeaderValue>,
    /// The value of the `x-amzn-errortype` header, which carries the error code in REST APIs.
    pub error_type: Option<&'static str>,
    pub body: Bytes,
    pub delivery: Option<Delivery>,
    pub closes_connection: bool,
    /// The error code and message, if this is an error response.
    pub error: Option<(&'static str, String)>,
}

impl Response {
    /// Returns a success response with an empty body.
    pub fn empty() -> Response {
        Response::success(JSON, Bytes::new())
    }

    pub fn json(result: &impl Serialize) -> Result<Response, EncodeError> {
        Response::json_of_size(result, 256)
    }

    /// Like [`json`](Self::json), but preallocates `size_hint` bytes to avoid copying the body as
    /// it grows.
    pub fn json_of_size(
        result: &impl Serialize,
        size_hint: usize,
    ) -> Result<Response, EncodeError> {
        let mut body = Vec::with_capacity(size_hint);
        match serde_json::to_writer(&mut body, result) {
            Ok(()) => Ok(Response::success(JSON, Bytes::from(body))),
            Err(error) => {
                tracing::error!(%error, "could not serialize a response");
                Err(EncodeError)
            }
        }
    }

    pub fn success(content_type: HeaderValue, body: Bytes) -> Response {
        Response {
            status: 200,
            class: ResponseClass::Success,
            content_type,
            query_error: None,
            error_type: None,
            body,
            delivery: None,
            closes_connection: false,
            error: None,
        }
    }

    /// Encodes an error as an AWS JSON 1.0 response.
    pub(crate) fn json_fault(fault: &Fault) -> Response {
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
        // Serializing two strings cannot fail.
        let body = serde_json::to_vec(&body).unwrap_or_default();
        let query_error = format!("{};{}", fault.query_code, fault.party());
        Response {
            query_error: HeaderValue::from_maybe_shared(Bytes::from(query_error)).ok(),
            ..Response::failure(fault, JSON, body.into())
        }
    }

    /// Builds an error response from a body that is already encoded.
    pub fn failure(fault: &Fault, content_type: HeaderValue, body: Bytes) -> Response {
        Response {
            status: fault.status,
            class: fault.class,
            closes_connection: fault.closes_connection,
            error: Some((fault.query_code, fault.audit_message().to_owned())),
            ..Response::success(content_type, body)
        }
    }

    /// Returns the response to a request that does not specify an action, such as a plain GET of a
    /// queue URL.
    pub fn unknown_operation() -> Response {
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
