//! Handlers for `GET /status` and `GET /status/queue`, which report the health of the cluster and
//! the placement of a queue.

use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use squorum_admin_api::{PartitionLocation, QueueLocation};
use squorum_management::PartitionPlacement;
use squorum_types::service::ServiceError;
use squorum_types::{AccountId, QueueName, Region};

use super::response::{json, rejection};
use crate::state::AdminState;

/// Returns the cluster status. The HTTP status is 200 even if the cluster is unhealthy.
pub(crate) async fn status(State(state): State<AdminState>) -> Response {
    json(&state.status().await)
}

/// The query parameters that identify a queue.
#[derive(Debug, Deserialize)]
pub(crate) struct QueueQuery {
    name: String,
    account: Option<String>,
    region: Option<String>,
}

pub(crate) async fn queue(
    State(state): State<AdminState>,
    Query(query): Query<QueueQuery>,
) -> Response {
    let Some((account, region, name)) = query.parse() else {
        return rejection(
            StatusCode::BAD_REQUEST,
            "invalid queue name, account ID or region",
        );
    };
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    let inspector = &running.node.inspector;
    let locate = || inspector.locate_queue(account.clone(), region.clone(), name.clone());
    let places = state.settled(locate, |places| {
        places.iter().flatten().any(|place| place.leader.is_none())
    });
    match places.await {
        Ok(places) => json(&QueueLocation {
            name: name.as_str().to_owned(),
            account: account.as_str().to_owned(),
            active_partitions: places
                .iter()
                .map(|place| place.is_active.map(u16::from))
                .sum(),
            partitions: places.iter().map(location).collect(),
        }),
        Err(ServiceError::QueueDoesNotExist) => {
            rejection(StatusCode::NOT_FOUND, "the queue does not exist")
        }
        Err(error) => rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
    }
}

impl QueueQuery {
    fn parse(&self) -> Option<(AccountId, Region, QueueName)> {
        let account = self.account.as_deref().unwrap_or(AccountId::DEFAULT);
        let region = self.region.as_deref().unwrap_or(Region::DEFAULT);
        let name = QueueName::parse(&self.name).ok()?;
        Some((AccountId::parse(account)?, Region::parse(region)?, name))
    }
}

fn location(place: &PartitionPlacement) -> PartitionLocation {
    PartitionLocation {
        partition: place.partition,
        shard: place.shard.0,
        leader: place.leader.map(|node| node.to_string()),
    }
}
