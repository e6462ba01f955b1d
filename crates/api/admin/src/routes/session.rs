//! Handler for `GET /session`, which reports the authentication mode and the caller's identity.

use axum::Extension;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::session::{AuthenticationMode, Session};
use squorum_identities::AccessState;
use squorum_types::service::Authorized;

use super::Target;
use super::response::{json, rejection};
use crate::state::AdminState;

pub(super) async fn show(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    json(&Session {
        authentication: match running.node.access() {
            AccessState::Open => AuthenticationMode::Disabled,
            AccessState::Prepared => AuthenticationMode::Prepared,
            AccessState::Closed => AuthenticationMode::Enabled,
        },
        caller: target.caller.clone(),
        feature_level: running.node.observer.status().feature_level,
        version: state.version.to_owned(),
        node_name: state.node_name.to_string(),
    })
}
