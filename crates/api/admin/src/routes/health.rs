//! Liveness and readiness checks for load balancers and orchestrators.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};

use crate::state::AdminState;

pub(super) async fn live(State(state): State<AdminState>) -> (HeaderMap, &'static str) {
    let identity = state.running().map(|running| running.identity);
    (HeaderMap::from_iter(identity), "live\n")
}

pub(super) async fn ready(State(state): State<AdminState>) -> (StatusCode, String) {
    let health = state.settled_health().await;
    if health.ready {
        return (StatusCode::OK, "ready\n".to_owned());
    }
    let reason = health.reason.unwrap_or_default();
    (
        StatusCode::SERVICE_UNAVAILABLE,
        format!("not ready: {reason}\n"),
    )
}
