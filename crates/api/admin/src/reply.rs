//! A fully buffered response from the admin port.

use std::borrow::Cow;

use bytes::Bytes;
use http::header::{CONTENT_TYPE, WWW_AUTHENTICATE};
use http::{HeaderName, HeaderValue, Response, StatusCode};
use http_body_util::BodyExt;
use squorum_pipeline::{AccessError, Outcome};
use squorum_types::service::ServiceError;

/// The reason why a request failed before it reached its handler.
pub(crate) enum RouteError {
    Access(AccessError),
    Service(ServiceError),
}

impl From<AccessError> for RouteError {
    fn from(error: AccessError) -> RouteError {
        RouteError::Access(error)
    }
}

pub(crate) struct Reply {
    pub(crate) response: Response<Bytes>,
    rejection: Option<AccessError>,
}

impl Reply {
    /// Buffers a handler's response. This completes immediately, because every handler builds its
    /// whole response in memory.
    pub(crate) async fn collect(response: axum::response::Response) -> Reply {
        let (head, body) = response.into_parts();
        let body = body.collect().await.unwrap_or_default().to_bytes();
        Reply {
            response: Response::from_parts(head, body),
            rejection: None,
        }
    }

    /// Creates a plain-text response that consists of one line.
    pub(crate) fn text(status: StatusCode, line: &str) -> Reply {
        let mut response = Response::new(format!("{line}\n").into());
        *response.status_mut() = status;
        let text = HeaderValue::from_static("text/plain; charset=utf-8");
        response.headers_mut().insert(CONTENT_TYPE, text);
        let rejection = None;
        Reply {
            response,
            rejection,
        }
    }

    /// Sets a header. `value` must not come from a request.
    pub(crate) fn with_header(mut self, name: HeaderName, value: &str) -> Reply {
        let value = HeaderValue::from_str(value).expect("the header value should be valid");
        self.response.headers_mut().insert(name, value);
        self
    }

    /// Creates the response for an access error. A request without credentials gets a 401 with an
    /// HTTP Basic challenge, which prompts browsers and scrapers to authenticate.
    pub(crate) fn rejection(error: AccessError) -> Reply {
        let status = StatusCode::from_u16(error.status()).unwrap_or(StatusCode::FORBIDDEN);
        let mut message = error.client_message();
        if error == AccessError::PlainHttp {
            message += " This node requires TLS, so its admin URL must start with https://.";
        }
        let mut response = Reply::text(status, &message).response;
        if error == AccessError::MissingToken {
            *response.status_mut() = StatusCode::UNAUTHORIZED;
            let challenge = HeaderValue::from_static("Basic realm=\"squorum\"");
            response.headers_mut().insert(WWW_AUTHENTICATE, challenge);
        }
        if matches!(error, AccessError::RateExceeded { .. }) {
            *response.status_mut() = StatusCode::TOO_MANY_REQUESTS;
        }
        let rejection = Some(error);
        Reply {
            response,
            rejection,
        }
    }
}

impl From<Response<Bytes>> for Reply {
    fn from(response: Response<Bytes>) -> Reply {
        let rejection = None;
        Reply {
            response,
            rejection,
        }
    }
}

impl Outcome for Reply {
    fn status(&self) -> u16 {
        self.response.status().as_u16()
    }

    fn error(&self) -> Option<(&'static str, Cow<'_, str>)> {
        match (&self.rejection, self.response.status()) {
            (Some(error), _) => Some((error.code(), error.to_string().into())),
            (None, status) if status.is_success() => None,
            (None, status) => Some(("RequestFailed", status.to_string().into())),
        }
    }
}
