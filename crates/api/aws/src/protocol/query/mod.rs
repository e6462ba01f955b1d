//! The Query protocol. Requests are parameters, in a form or behind a question mark; responses are XML,
//! or JSON for clients that accept nothing else.
//!
//! ```text
//! parameters   names and values, split at the dots of the names
//!     │
//! reader       parameters → the JSON that AWS JSON 1.0 has for the same request
//! model        the same for services that have no other protocol: members are checked, too
//!     ┊        (the action's handler)
//! xml, json    AWS JSON's response → the Query protocol's
//! ```

mod json;
mod layout;
pub(crate) mod model;
mod parameters;
mod pattern;
mod reader;
mod violations;
mod xml;

use bytes::Bytes;
use http::HeaderValue;
use serde_json::Value;

pub(crate) use self::layout::{Layout, Member};
pub(crate) use self::parameters::{Parameter, names_action};
pub(crate) use self::reader::to_json;
pub(crate) use self::xml::{Namespace, escape};
use super::{Fault, Response, Unwritable};

/// How responses are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Notation {
    Xml,
    Json,
}

impl Notation {
    const fn content_type(self) -> HeaderValue {
        match self {
            Notation::Xml => HeaderValue::from_static("text/xml"),
            Notation::Json => HeaderValue::from_static("application/json"),
        }
    }

    /// Turns the response of an action's handler into one of this protocol. Actions without a layout
    /// have no result.
    pub(crate) fn translate(
        self,
        namespace: Namespace,
        action: &str,
        layout: Option<&Layout>,
        response: Response,
        request_id: &str,
    ) -> Result<Response, Unwritable> {
        let result = match layout {
            Some(layout) => match serde_json::from_slice::<Value>(&response.body) {
                Ok(result) => Some((layout, result)),
                Err(error) => {
                    tracing::error!(%error, "cannot translate a response");
                    return Err(Unwritable);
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

    /// The response of an action that succeeded; `None`: it never has a result.
    pub(crate) fn respond(
        self,
        namespace: Namespace,
        action: &str,
        result: Option<(&Layout, &Value)>,
        request_id: &str,
    ) -> Response {
        let body = match self {
            Notation::Xml => xml::response(namespace, action, result, request_id),
            Notation::Json => json::response(action, result, request_id),
        };
        Response::success(self.content_type(), Bytes::from(body))
    }

    pub(crate) fn refuse(self, namespace: Namespace, fault: &Fault, request_id: &str) -> Response {
        let body = match self {
            Notation::Xml => xml::error(namespace, fault, request_id),
            Notation::Json => json::error(fault, request_id),
        };
        Response::failure(fault, self.content_type(), Bytes::from(body))
    }
}
