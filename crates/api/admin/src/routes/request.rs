//! What a change is asked with: a JSON body.
//!
//! The body has to be declared as JSON, which keeps web pages of other origins from asking.

use axum::body::Bytes;
use axum::extract::{FromRequest, Request};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::de::DeserializeOwned;

use super::response::rejection;

const JSON: &str = "application/json";
/// Every valid body is far shorter. Decoding a tagged enum buffers its input in many times its size.
pub(super) const JSON_BYTES_MAX: usize = 16 * 1024;

pub(crate) struct JsonBody<T>(pub(super) T);

impl<S: Send + Sync, T: DeserializeOwned> FromRequest<S> for JsonBody<T> {
    type Rejection = Response;

    async fn from_request(request: Request, state: &S) -> Result<Self, Response> {
        let is_json = is_json(request.headers());
        let body = Bytes::from_request(request, state).await;
        let body = body.map_err(IntoResponse::into_response)?;
        if !is_json {
            let status = StatusCode::UNSUPPORTED_MEDIA_TYPE;
            return Err(rejection(status, "the body must be JSON"));
        }
        if body.len() > JSON_BYTES_MAX {
            let reason = format!("the body must not be longer than {JSON_BYTES_MAX} bytes");
            return Err(rejection(StatusCode::PAYLOAD_TOO_LARGE, &reason));
        }
        let value = serde_json::from_slice(&body);
        let value =
            value.map_err(|error| rejection(StatusCode::BAD_REQUEST, &error.to_string()))?;
        Ok(JsonBody(value))
    }
}

/// Whether a body is declared as JSON.
fn is_json(headers: &HeaderMap) -> bool {
    let content_type = headers.get(header::CONTENT_TYPE);
    let essence = content_type.and_then(|value| value.to_str().ok()?.split(';').next());
    essence.is_some_and(|essence| essence.trim() == JSON)
}
