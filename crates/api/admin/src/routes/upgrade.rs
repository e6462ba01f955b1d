//! The handler for `POST /upgrade`, which finishes a rolling upgrade.

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::{UpgradeStep, Upgraded};
use squorum_management::UpgradeError;
use squorum_types::service::ServiceError;

use super::request::JsonBody;
use super::response::{json, rejection};
use crate::state::AdminState;

pub(crate) async fn upgrade(
    State(state): State<AdminState>,
    JsonBody(step): JsonBody<UpgradeStep>,
) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    let finished = match step {
        UpgradeStep::Finish => running.node.administration.finish_upgrade().await,
    };
    match finished {
        Ok(feature_level) => json(&Upgraded { feature_level }),
        Err(error) => {
            let status = match &error {
                UpgradeError::Straggler(_) => StatusCode::CONFLICT,
                UpgradeError::Service(ServiceError::Internal { .. }) => {
                    StatusCode::INTERNAL_SERVER_ERROR
                }
                UpgradeError::Service(_) => StatusCode::SERVICE_UNAVAILABLE,
            };
            let names = running.node.observer.member_names();
            rejection(status, &names.replace_ids(&error.to_string()))
        }
    }
}
