//! The health check of the SQS port, for tools that cannot reach the admin port.

use std::fmt;
use std::pin::Pin;

use bytes::Bytes;
use http::request::Parts;
use http::{HeaderName, HeaderValue, Method, StatusCode};

use squorum_aws_protocol::{Protocol, Response, protocol_of};

type Readiness = Pin<Box<dyn Future<Output = bool> + Send>>;

const LIVE_PATH: &str = "/health/live";

/// Answers `GET /health` and `GET /health/live` without authentication.
pub(super) struct HealthCheck {
    is_ready: Box<dyn Fn() -> Readiness + Send + Sync>,
    /// The header that identifies the node's cluster.
    pub(super) identity: (HeaderName, HeaderValue),
}

impl HealthCheck {
    pub(super) fn new<F>(
        is_ready: impl Fn() -> F + Send + Sync + 'static,
        identity: (HeaderName, HeaderValue),
    ) -> HealthCheck
    where
        F: Future<Output = bool> + Send + 'static,
    {
        let is_ready = Box::new(move || Box::pin(is_ready()) as Readiness);
        HealthCheck { is_ready, identity }
    }

    /// Returns `true` for a health check. `/health` is also a valid URL for a queue of that name,
    /// so a request that specifies an action is never a health check.
    pub(super) fn matches(head: &Parts) -> bool {
        (head.method == Method::GET || head.method == Method::HEAD)
            && matches!(head.uri.path(), "/health" | LIVE_PATH)
            && protocol_of(head) == Protocol::None
    }

    /// Returns the response. It omits the reason why the node is not ready, because the reason can
    /// describe the cluster and this port is often exposed more widely than the admin port.
    pub(super) async fn respond(&self, head: &Parts) -> Response {
        let (status, body) = if head.uri.path() == LIVE_PATH {
            (StatusCode::OK, "live\n")
        } else if (self.is_ready)().await {
            (StatusCode::OK, "ready\n")
        } else {
            (StatusCode::SERVICE_UNAVAILABLE, "not ready\n")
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
