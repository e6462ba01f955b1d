//! Handlers for `POST /cluster` and `/rebalance`, which control where replicas are stored.

use std::sync::Arc;

use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::rebalance::{
    BlockedGroup, ClusterChange, NodeShare, RebalanceStatus, RebalanceStep, ReplicaMove,
    parse_group,
};
use squorum_management::{Assumptions, ManagedNode, PlacementError, RebalanceForecast};
use squorum_node::{ClusterStatus, Obstacle, Placement, ReplicationFactor};
use squorum_types::service::ServiceError;
use squorum_types::{GroupId, NodeId};

use super::nodes::member;
use super::request::JsonBody;
use super::response::{json, rejection};
use crate::state::AdminState;

enum Failure {
    Malformed(String),
    Rejected(PlacementError),
}

pub(crate) async fn show(
    State(state): State<AdminState>,
    Query(parameters): Query<Vec<(String, String)>>,
) -> Response {
    respond(&state, async |node| {
        let (mut assumptions, members) = (Assumptions::default(), node.observer.status().nodes);
        for (name, value) in &parameters {
            match name.as_str() {
                "replication-factor" => {
                    assumptions.replication_factor = Some(factor(value.parse().unwrap_or(0))?);
                }
                "without" => {
                    let node = member(&members, value).map_err(Failure::Malformed)?;
                    assumptions.without.push(node);
                }
                _ => {
                    let reason = "the only parameters are replication-factor and without";
                    return Err(Failure::Malformed(reason.to_owned()));
                }
            }
        }
        Ok(assumptions)
    })
    .await
}

pub(crate) async fn change_cluster(
    State(state): State<AdminState>,
    JsonBody(change): JsonBody<ClusterChange>,
) -> Response {
    respond(&state, async |node| {
        let result = node
            .administration
            .set_replication_factor(factor(change.replication_factor)?);
        result.await.map_err(Failure::Rejected)?;
        Ok(Assumptions::default())
    })
    .await
}

pub(crate) async fn step(
    State(state): State<AdminState>,
    JsonBody(step): JsonBody<RebalanceStep>,
) -> Response {
    respond(&state, async |node| {
        let result = match step {
            RebalanceStep::Pause => node.administration.pause_rebalancing(true).await,
            RebalanceStep::Resume => node.administration.pause_rebalancing(false).await,
            RebalanceStep::Move { group, from, to } => {
                let group = parse_group(&group).map_err(Failure::Malformed)?;
                let members = node.observer.status().nodes;
                let [from, to] =
                    [from, to].map(|it| member(&members, &it).map_err(Failure::Malformed));
                node.administration.move_replica(group, from?, to?).await
            }
        };
        result.map_err(Failure::Rejected)?;
        Ok(Assumptions::default())
    })
    .await
}

fn factor(value: u32) -> Result<ReplicationFactor, Failure> {
    ReplicationFactor::try_from(value).map_err(|error| Failure::Malformed(error.to_string()))
}

/// Runs `action`, and responds with the state of rebalancing under the assumptions that it returns.
async fn respond(
    state: &AdminState,
    action: impl AsyncFnOnce(Arc<ManagedNode>) -> Result<Assumptions, Failure>,
) -> Response {
    let Some(node) = state.running().map(|running| running.node) else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    let error = match action(node.clone()).await {
        Ok(assumptions) => {
            let planner = node.clone();
            let forecast = move || planner.administration.rebalance_forecast(&assumptions);
            match tokio::task::spawn_blocking(forecast).await {
                Ok(Ok(forecast)) => return json(&status(&forecast, &node.observer.status())),
                Ok(Err(error)) => error,
                Err(_) => {
                    return rejection(StatusCode::SERVICE_UNAVAILABLE, "the node is stopping");
                }
            }
        }
        Err(Failure::Malformed(reason)) => return rejection(StatusCode::BAD_REQUEST, &reason),
        Err(Failure::Rejected(error)) => error,
    };
    let code = match &error {
        PlacementError::Service(ServiceError::Internal { .. }) => StatusCode::INTERNAL_SERVER_ERROR,
        PlacementError::Service(_) => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::CONFLICT,
    };
    rejection(
        code,
        &node.observer.member_names().replace_ids(&error.to_string()),
    )
}

fn ids<'a>(nodes: impl IntoIterator<Item = &'a NodeId>) -> Vec<String> {
    nodes.into_iter().map(ToString::to_string).collect()
}

fn status(state: &RebalanceForecast, cluster: &ClusterStatus) -> RebalanceStatus {
    let (placement, forecast) = (&state.membership.placement, &state.forecast);
    let groups = placement.iter();
    let moving = groups.clone().filter(|(_, it)| !it.is_settled());
    let moving = moving.map(|(group, it)| ReplicaMove {
        group: group.to_string(),
        from: ids(it.holders.difference(&it.target)),
        to: ids(it.target.difference(&it.replicas)),
        reason: None,
        bytes: bytes(state, group),
    });
    let planned = forecast.moves.iter().map(|it| ReplicaMove {
        group: it.change.group.to_string(),
        from: ids(it.previous.difference(&it.change.target)),
        to: ids(it.change.target.difference(&it.previous)),
        reason: Some(it.reason.name().to_owned()),
        bytes: bytes(state, it.change.group),
    });
    let blocked = forecast
        .blocked
        .iter()
        .map(|(group, obstacle)| BlockedGroup {
            group: group.to_string(),
            reason: match obstacle {
                Obstacle::NoMajority => "no-majority".to_owned(),
                Obstacle::NoDestination => "no-destination".to_owned(),
            },
        });
    let is_up = |node: &NodeId| state.observed.nodes.get(node).is_some_and(|it| it.is_up);
    let transfers = groups.filter(|(id, group)| {
        let name = id.to_string();
        let actual = cluster.groups.iter().find(|it| it.name == name);
        let preferred = group.leader.filter(is_up).map(|node| node.to_string());
        preferred.is_some() && preferred.as_ref() != actual.and_then(|it| it.leader.as_ref())
    });
    RebalanceStatus {
        replication_factor: placement.factor() as u32,
        is_paused: placement.is_paused,
        is_balanced: state.is_balanced,
        shard_count: placement.shard_count(),
        planned_shard_count: forecast.placement.shard_count(),
        pending_leader_transfers: transfers.count() as u32,
        waiting_for: ids(&state.waiting_for),
        moving: moving.collect(),
        planned: planned.collect(),
        blocked: blocked.collect(),
        nodes: shares(state),
    }
}

fn bytes(state: &RebalanceForecast, group: GroupId) -> u64 {
    let bytes = group
        .shard()
        .and_then(|it| state.observed.shard_bytes.get(&it));
    bytes.copied().unwrap_or(0)
}

fn shares(state: &RebalanceForecast) -> Vec<NodeShare> {
    let shards_of = |placement: &Placement, node| {
        let shards = placement.iter().skip(1);
        Vec::from_iter(shards.filter_map(|(id, it)| it.replicas.contains(node).then_some(id)))
    };
    let planned = &state.forecast.placement;
    let shares = state.membership.members.iter().map(|member| {
        let shards = shards_of(&state.membership.placement, &member.node);
        let groups = planned.groups.iter();
        NodeShare {
            node: member.node.to_string(),
            zone: state.zones.get(&member.node).cloned(),
            replicas: shards.len() as u32,
            planned_replicas: shards_of(planned, &member.node).len() as u32,
            planned_leaders: groups.filter(|it| it.leader == Some(member.node)).count() as u32,
            bytes: shards.iter().map(|shard| bytes(state, *shard)).sum(),
        }
    });
    shares.collect()
}
