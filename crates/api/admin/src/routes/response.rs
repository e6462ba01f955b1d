//! Builds responses. A successful response is JSON, and an error is one line of plain text.

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::{BufMut, BytesMut};
use serde::Serialize;

pub(super) fn json(value: &impl Serialize) -> Response {
    // With a plain `Vec`, this crate would reuse the unoptimized serializer of a dependency.
    let mut writer = BytesMut::new().writer();
    match serde_json::to_writer(&mut writer, value) {
        Ok(()) => {
            writer.get_mut().put_u8(b'\n');
            (
                [(header::CONTENT_TYPE, "application/json")],
                writer.into_inner(),
            )
                .into_response()
        }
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
