//! Builds responses. A successful response is JSON, and an error is one line of plain text.

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;

pub(super) fn json(value: &impl Serialize) -> Response {
    match serde_json::to_string(value) {
        Ok(text) => ([(header::CONTENT_TYPE, "application/json")], text + "\n").into_response(),
        // Serialization should never fail, because the response types contain only plain data.
        Err(error) => {
            tracing::error!(%error, "could not serialize an admin API response");
            StatusCode::INTERNAL_SERVER_ERROR.into_response()
        }
    }
}

pub(super) fn rejection(status: StatusCode, reason: &str) -> Response {
    (status, format!("{reason}\n")).into_response()
}
