//! Handlers for the routes that describe queues.

mod links;
mod list;
mod summary;

use std::sync::Arc;

use axum::Extension;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use squorum_admin_api::queues::{Client, QueueClients};
use squorum_management::monitor::Freshness;
use squorum_management::{QueueOverview, QueuesOverview};
use squorum_node::RecentCalls;
use squorum_types::service::{Authorized, QueueInfo};

pub(crate) use self::links::links;
pub(crate) use self::list::list;
use super::Target;
use super::response::{json, rejection};
use crate::running::Running;
use crate::state::AdminState;

/// Maximum number of senders and of receivers in a response.
const CLIENTS_MAX: usize = 10;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct QueueParameters {
    /// The handlers accept this parameter but do not read it, because the request pipeline has
    /// already used it to look up the queue.
    #[serde(rename = "region")]
    _region: Option<String>,
}

pub(crate) async fn show(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    _: Query<QueueParameters>,
) -> Result<Response, Response> {
    let (running, queue) = existing(&state, &target).map_err(|response| *response)?;
    let stale = state.staleness().await;
    let overview = overview(&state, Freshness::Current).await?;
    let found = overview.find(&queue).ok_or_else(not_found)?;
    // The overview of a large cluster may be a few seconds old, but one queue is cheap to count.
    let (messages, uncounted) = running.node.gateway().messages_of(&queue).await;
    let current = QueueOverview {
        queue,
        messages,
        ..found.clone()
    };
    let mut summary = summary::to_summary(&current, overview.at, stale);
    if !uncounted.is_empty() {
        summary.uncounted_shards = Some(uncounted.iter().map(|shard| shard.0).collect());
    }
    Ok(json(&summary))
}

pub(crate) async fn clients(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    _: Query<QueueParameters>,
) -> Result<Response, Response> {
    let (running, queue) = existing(&state, &target).map_err(|response| *response)?;
    let traffic = running.node.monitor.clients(queue.id).await;
    let busiest = |calls: RecentCalls| {
        let clients = calls
            .clients
            .into_iter()
            .take(CLIENTS_MAX)
            .map(|client| Client {
                principal: client.last.principal.to_string(),
                address: client.last.address.to_string(),
                messages_last_minute: client.messages_last_minute,
                last_seconds_ago: client.last.ago.as_secs(),
            });
        clients.collect()
    };
    Ok(json(&QueueClients {
        senders: busiest(traffic.sent),
        receivers: busiest(traffic.received),
        stale: state.staleness().await,
    }))
}

/// Returns the running node and the queue that the request names.
pub(super) fn existing(
    state: &AdminState,
    target: &Target,
) -> Result<(Running, Arc<QueueInfo>), Box<Response>> {
    let running = state.running().ok_or_else(|| starting(state))?;
    Ok((running, target.queue.clone().ok_or_else(not_found)?))
}

pub(super) async fn overview(
    state: &AdminState,
    freshness: Freshness,
) -> Result<Arc<QueuesOverview>, Response> {
    let running = state.running().ok_or_else(|| starting(state))?;
    running
        .node
        .monitor
        .queues(freshness)
        .await
        .map_err(|error| {
            tracing::error!(%error, "could not collect queue statistics");
            rejection(StatusCode::INTERNAL_SERVER_ERROR, &error.to_string())
        })
}

pub(super) fn starting(state: &AdminState) -> Response {
    rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status())
}

fn not_found() -> Response {
    rejection(StatusCode::NOT_FOUND, "the queue does not exist")
}
