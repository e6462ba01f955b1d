//! The AWS Query protocol.
//!
//! Request parameters are sent in a form body or in the query string. Responses are XML, unless the
//! client requests JSON.
//!
//! ```text
//! parameters   decodes names and values, and splits the names at their dots
//!     │
//! reader       converts parameters to the equivalent AWS JSON 1.0 request
//! model        converts and validates parameters for services that only use this protocol, and
//!              validates the JSON of a REST request against the same kind of table
//!     ┊        (the action's handler runs here)
//! xml, json    convert the AWS JSON response to a Query protocol response
//! ```

mod json;
mod layout;
pub mod model;
mod parameters;
mod pattern;
mod reader;
mod violations;
mod xml;

use bytes::Bytes;
use http::HeaderValue;
use serde_json::Value;

pub use self::layout::{Layout, Member};
pub use self::parameters::{Parameters, has_action_parameter};
pub use self::reader::to_json;
pub use self::xml::{Namespace, escape};
use super::{EncodeError, Fault, Response};

/// The format of a Query protocol response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResponseFormat {
    Xml,
    Json,
}

impl ResponseFormat {
    const fn content_type(self) -> HeaderValue {
        match self {
            ResponseFormat::Xml => HeaderValue::from_static("text/xml"),
            ResponseFormat::Json => HeaderValue::from_static("application/json"),
        }
    }

    /// Converts a handler's AWS JSON response to a Query protocol response. `layout` is `None` if
    /// the action has no result.
    pub fn translate(
        self,
        namespace: Namespace,
        action: &str,
        layout: Option<&Layout>,
        response: Response,
        request_id: &str,
    ) -> Result<Response, EncodeError> {
        let result = match layout {
            Some(layout) => match serde_json::from_slice::<Value>(&response.body) {
                Ok(result) => Some((layout, result)),
                Err(error) => {
                    tracing::error!(%error, "could not convert a response to the Query protocol");
                    return Err(EncodeError);
                }
            },
            None => None,
        };
        let result = result.as_ref().map(|(layout, result)| (*layout, result));
        let written = self.respond(namespace, action, result, request_id);
        Ok(Response {
            content_type: written.content_type,
            body: written.body,
            ..response
        })
    }

    /// Builds a success response. `result` is `None` if the action has no result.
    pub fn respond(
        self,
        namespace: Namespace,
        action: &str,
        result: Option<(&Layout, &Value)>,
        request_id: &str,
    ) -> Response {
        let body = match self {
            ResponseFormat::Xml => xml::response(namespace, action, result, request_id),
            ResponseFormat::Json => json::response(action, result, request_id),
        };
        Response::success(self.content_type(), Bytes::from(body))
    }

    pub fn error_response(self, namespace: Namespace, fault: &Fault, request_id: &str) -> Response {
        let body = match self {
            ResponseFormat::Xml => xml::error(namespace, fault, request_id),
            ResponseFormat::Json => json::error(fault, request_id),
        };
        Response::failure(fault, self.content_type(), Bytes::from(body))
    }
}
