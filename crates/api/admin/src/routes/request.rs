//! Extracts the JSON body of a POST request.
//!
//! The content type must be `application/json`. This prevents cross-site request forgery, because a
//! browser does not send that content type to another origin without a CORS preflight.

use axum::body::Bytes;
use axum::extract::{FromRequest, Request};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::de::DeserializeOwned;
use squorum_types::parse_cost::has_more_values;

use super::response::rejection;

const JSON: &str = "application/json";
/// Maximum size of a JSON request body. Valid requests are much smaller than this. We need a limit
/// because deserializing a tagged enum can use many times more memory than the size of the JSON
/// text.
pub(super) const JSON_BYTES_MAX: usize = 16 * 1024;
/// Maximum number of JSON values in a body, which matters for routes that accept larger bodies.
const VALUES_MAX: usize = 4_096;

pub(crate) struct JsonBody<T, const BYTES_MAX: usize = JSON_BYTES_MAX>(pub(super) T);

impl<S: Send + Sync, T: DeserializeOwned, const BYTES_MAX: usize> FromRequest<S>
    for JsonBody<T, BYTES_MAX>
{
    type Rejection = Response;

    async fn from_request(request: Request, state: &S) -> Result<Self, Response> {
        let is_json = has_content_type(request.headers(), JSON);
        let body = Bytes::from_request(request, state).await;
        let body = body.map_err(IntoResponse::into_response)?;
        if !is_json {
            let status = StatusCode::UNSUPPORTED_MEDIA_TYPE;
            return Err(rejection(
                status,
                "the Content-Type header must be application/json",
            ));
        }
        if body.len() > BYTES_MAX || has_more_values(&body, VALUES_MAX) {
            let reason = format!(
                "the request body must not exceed {BYTES_MAX} bytes or {VALUES_MAX} values"
            );
            return Err(rejection(StatusCode::PAYLOAD_TOO_LARGE, &reason));
        }
        let value = serde_json::from_slice(&body);
        let value =
            value.map_err(|error| rejection(StatusCode::BAD_REQUEST, &error.to_string()))?;
        Ok(JsonBody(value))
    }
}

/// Returns `true` if the `Content-Type` header is `expected`.
pub(super) fn has_content_type(headers: &HeaderMap, expected: &str) -> bool {
    let content_type = headers.get(header::CONTENT_TYPE);
    let essence = content_type.and_then(|value| value.to_str().ok()?.split(';').next());
    essence.is_some_and(|essence| essence.trim() == expected)
}
