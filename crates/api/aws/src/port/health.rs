//! The health check of the SQS port, for tools that cannot reach the admin port.

use std::fmt;
use std::pin::Pin;

use bytes::Bytes;
use http::request::Parts;
use http::{HeaderValue, Method, StatusCode};

use crate::protocol::{Protocol, Response, protocol_of};

type Readiness = Pin<Box<dyn Future<Output = bool> + Send>>;

/// Answers `GET /health` without authentication.
pub(super) struct HealthCheck(Box<dyn Fn() -> Readiness + Send + Sync>);

impl HealthCheck {
    pub(super) fn new<F>(is_ready: impl Fn() -> F + Send + Sync + 'static) -> HealthCheck
    where
        F: Future<Output = bool> + Send + 'static,
    {
        HealthCheck(Box::new(move || Box::pin(is_ready())))
    }

    /// Returns `true` for a health check. `/health` is also a valid URL for a queue of that name,
    /// so a request that specifies an action is never a health check.
    pub(super) fn matches(head: &Parts) -> bool {
        (head.method == Method::GET || head.method == Method::HEAD)
            && head.uri.path() == "/health"
            && protocol_of(head) == Protocol::None
    }

    /// Returns the response. It omits the reason why the node is not ready, because the reason can
    /// describe the cluster and this port is often exposed more widely than the admin port.
    pub(super) async fn respond(&self) -> Response {
        let (status, body) = match (self.0)().await {
            true => (StatusCode::OK, "ready\n"),
            false => (StatusCode::SERVICE_UNAVAILABLE, "not ready\n"),
        };
        let text = HeaderValue::from_static("text/plain; charset=utf-8");
        Response {
            status: status.as_u16(),
            ..Response::success(text, Bytes::from_static(body.as_bytes()))
        }
    }
}

impl fmt::Debug for HealthCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HealthCheck").finish_non_exhaustive()
    }
}
