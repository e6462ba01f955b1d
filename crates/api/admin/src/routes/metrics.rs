//! The handler for `GET /metrics`, which Prometheus scrapes.

use axum::extract::{Query, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use squorum_management::monitor::Freshness;

use super::queues::overview;
use super::response::rejection;
use crate::diagnosis;
use crate::metrics::{self, Format};
use crate::state::AdminState;

/// Maximum number of problems in a scrape. The most serious ones are exported.
const PROBLEMS_MAX: usize = 500;

#[derive(Debug, Deserialize)]
pub(crate) struct Parameters {
    names: Option<String>,
}

pub(crate) async fn metrics(
    State(state): State<AdminState>,
    Query(parameters): Query<Parameters>,
    headers: HeaderMap,
) -> Response {
    let accept = headers.get(header::ACCEPT);
    let accept = accept.and_then(|accept| accept.to_str().ok());
    let format = Format::accepted(accept.unwrap_or_default());
    let text = match parameters.names.as_deref() {
        None => {
            // The other metrics are still useful if the node is starting or cannot read its queues.
            let quotas = async {
                if let Some(running) = state.running() {
                    running.node.gateway().refresh_quotas().await;
                }
            };
            let (overview, ()) = tokio::join!(overview(&state, Freshness::Recent), quotas);
            let list = overview
                .ok()
                .map(|it| diagnosis::all(&it, &state.subscriptions, None, PROBLEMS_MAX));
            metrics::text(state.scrape(list.unwrap_or_default().problems), format)
        }
        Some("cloudwatch") => match overview(&state, Freshness::Current).await {
            Ok(overview) => metrics::cloud_watch_text(&overview.queues, format),
            Err(rejection) => return rejection,
        },
        Some(_) => {
            return rejection(
                StatusCode::BAD_REQUEST,
                "the `names` parameter only supports the value `cloudwatch`",
            );
        }
    };
    match text {
        Ok(text) => ([(header::CONTENT_TYPE, format.content_type())], text).into_response(),
        // Encoding into a string fails only if a metric is malformed.
        Err(error) => {
            tracing::error!(%error, "could not encode metrics");
            StatusCode::INTERNAL_SERVER_ERROR.into_response()
        }
    }
}
