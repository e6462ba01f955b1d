//! The interface between a listening port and the pipeline.

use std::borrow::Cow;

use crate::Backend;
use bytes::Bytes;
use http::header::{ORIGIN, USER_AGENT};
use http::request::Parts;
use squorum_http::{Connection, Origin};
use squorum_types::Claimant;

use crate::{AccessError, Action, Authentication, Call, Served};

/// A request whose body has been read completely.
#[derive(Clone, Copy, Debug)]
pub struct Request<'a> {
    /// Identifies the request in the response and in logs.
    pub id: &'a str,
    pub head: &'a Parts,
    pub body: &'a Bytes,
    pub origin: &'a Origin,
    /// The connection on which the request arrived, or `None` if the node made the request itself.
    pub connection: Option<&'a Connection>,
    /// Whether the `Host` header must be an allowed host even if the request does not appear to
    /// come from a browser. This does not apply to requests with verified credentials.
    pub needs_known_host: bool,
}

impl<'a> Request<'a> {
    /// Returns `true` if the request has a header that browsers add and that pages cannot remove.
    pub fn is_from_browser(&self) -> bool {
        let headers = &self.head.headers;
        headers.contains_key(ORIGIN) || headers.contains_key("sec-fetch-site")
    }

    /// Returns the claimant of the request's connection. Before the request has been authenticated,
    /// this is the caller of the previous request.
    pub fn claimant(&self) -> Claimant {
        self.connection
            .map(Connection::claimant)
            .unwrap_or_default()
    }

    pub(crate) fn user_agent(&self) -> Option<&'a str> {
        self.head.headers.get(USER_AGENT)?.to_str().ok()
    }
}

/// The port-specific steps of handling a request.
pub trait Port: Send + Sync {
    type Response: Outcome + Send;

    /// Returns a placeholder for the request's action. The pipeline uses the placeholder in the
    /// early steps, because the real action is not known until the request has been authenticated
    /// and parsed.
    fn action(&self) -> Action<'_>;

    /// Selects how the request is authenticated.
    fn authentication(
        &self,
        backend: &dyn Backend,
    ) -> impl Future<Output = Result<Authentication, AccessError>> + Send;

    /// Selects the operation, and passes it to [`Call::run`].
    fn route(self, call: Call<'_>) -> impl Future<Output = Served<Self::Response>> + Send;

    /// Encodes an authentication error.
    fn reject(&self, error: AccessError) -> Self::Response;
}

/// The parts of a response that the audit log records.
pub trait Outcome {
    fn status(&self) -> u16;

    /// Returns the error's code and message, or `None` if the request succeeded.
    fn error(&self) -> Option<(&'static str, Cow<'_, str>)>;
}
