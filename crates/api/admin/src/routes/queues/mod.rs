//! Handlers for `GET /queues` and `GET /queues/{account}/{name}`, which summarize queues.

mod summary;

use axum::Extension;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use clap::ValueEnum;
use serde::Deserialize;
use squorum_admin_api::queues::{LIMIT, LIMIT_DEFAULT, Order};
use squorum_node::{QueueOverview, QueuesOverview};
use squorum_store::Store;
use squorum_types::service::Authorized;

use super::Target;
use super::response::{json, rejection};
use crate::state::AdminState;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ListParameters {
    order: Option<String>,
    limit: Option<usize>,
    account: Option<String>,
    region: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ShowParameters {
    /// The handler accepts this parameter but does not read it, because the request pipeline has
    /// already used it to look up the queue.
    #[serde(rename = "region")]
    _region: Option<String>,
}

pub(crate) async fn list<S: Store>(
    State(state): State<AdminState<S>>,
    Query(parameters): Query<ListParameters>,
) -> Response {
    let order = parameters.order.as_deref().unwrap_or("problem");
    let Ok(order) = Order::from_str(order, false) else {
        let reason = "order must be problem, age, size, traffic or name";
        return rejection(StatusCode::BAD_REQUEST, reason);
    };
    let limit = parameters.limit.unwrap_or(LIMIT_DEFAULT);
    if !LIMIT.contains(&limit) {
        return rejection(
            StatusCode::BAD_REQUEST,
            "limit must be a number from 1 to 10000",
        );
    }
    let is =
        |selected: &Option<String>, found: &str| selected.as_ref().is_none_or(|it| it == found);
    let is_selected = |overview: &QueueOverview| {
        let queue = &overview.queue;
        is(&parameters.account, queue.account.as_str())
            && is(&parameters.region, queue.region.as_str())
    };
    match overview(&state).await {
        Ok(overview) => json(&summary::to_list(overview, is_selected, order, limit)),
        Err(rejection) => rejection,
    }
}

pub(crate) async fn show<S: Store>(
    State(state): State<AdminState<S>>,
    Extension(target): Extension<Authorized<Target>>,
    _: Query<ShowParameters>,
) -> Response {
    let overview = match overview(&state).await {
        Ok(overview) => overview,
        Err(rejection) => return rejection,
    };
    let id = target.queue.as_ref().map(|queue| queue.id);
    let found = overview.queues.iter().find(|it| Some(it.queue.id) == id);
    match found {
        Some(queue) => json(&summary::to_summary(queue)),
        None => rejection(StatusCode::NOT_FOUND, "the queue does not exist"),
    }
}

pub(crate) async fn overview<S: Store>(state: &AdminState<S>) -> Result<QueuesOverview, Response> {
    let Some(running) = state.running() else {
        let reason = state.startup_status();
        return Err(rejection(StatusCode::SERVICE_UNAVAILABLE, &reason));
    };
    running.node.gateway().queues().await.map_err(|error| {
        tracing::error!(%error, "could not collect queue statistics");
        rejection(StatusCode::INTERNAL_SERVER_ERROR, &error.to_string())
    })
}
