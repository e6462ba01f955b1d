//! The handler for `GET /problems`, which lists the problems of all queues and subscriptions.

use axum::Extension;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use squorum_admin_api::problems::ProblemList;
use squorum_admin_api::queues::LIMIT;
use squorum_management::monitor::Freshness;
use squorum_types::service::Authorized;

use super::Target;
use super::queues::overview;
use super::response::{json, rejection};
use crate::diagnosis;
use crate::state::AdminState;

const LIMIT_DEFAULT: usize = 100;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Parameters {
    limit: Option<usize>,
}

pub(crate) async fn list(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    Query(parameters): Query<Parameters>,
) -> Result<Response, Response> {
    let limit = parameters.limit.unwrap_or(LIMIT_DEFAULT);
    if !LIMIT.contains(&limit) {
        return Err(rejection(
            StatusCode::BAD_REQUEST,
            "limit must be a number from 1 to 10000",
        ));
    }
    let stale = state.staleness().await;
    let overview = overview(&state, Freshness::Recent).await?;
    let visible = target.visible_queues.as_ref();
    let list = diagnosis::all(&overview, &state.subscriptions, visible, limit);
    Ok(json(&ProblemList { stale, ..list }))
}
