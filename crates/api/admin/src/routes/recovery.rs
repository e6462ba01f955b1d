//! Handlers for `/recovery`, which brings back shards that have lost their majority.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::recovery::{RecoveredShard, RecoveryRequest, ShardRecoveryPlan};
use squorum_management::{ManagedNode, PlacementError, RecoveryError};
use squorum_node::RecoveryPlan;
use squorum_types::service::ServiceError;
use squorum_types::{GroupId, NodeId};

use super::nodes::member;
use super::request::JsonBody;
use super::response::{json, rejection};
use crate::state::AdminState;

pub(crate) async fn plan(State(state): State<AdminState>) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    respond(
        &running.node,
        running.node.administration.plan_recovery().await,
    )
}

pub(crate) async fn recover(
    State(state): State<AdminState>,
    JsonBody(request): JsonBody<RecoveryRequest>,
) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    let members = running.node.observer.status().nodes;
    let lost = request.lost.iter().map(|text| member(&members, text));
    match lost.collect() {
        Ok(lost) => respond(
            &running.node,
            running.node.administration.recover_shards(lost).await,
        ),
        Err(reason) => rejection(StatusCode::BAD_REQUEST, &reason),
    }
}

fn respond(node: &ManagedNode, result: Result<RecoveryPlan, RecoveryError>) -> Response {
    let error = match result {
        Ok(plan) => return json(&describe(&plan)),
        Err(error) => error,
    };
    let mut reason = node.observer.member_names().replace_ids(&error.to_string());
    let code = match error {
        RecoveryError::Placement(PlacementError::Service(ServiceError::Internal { .. })) => {
            StatusCode::INTERNAL_SERVER_ERROR
        }
        RecoveryError::Placement(PlacementError::Service(_)) => {
            reason += "; a recovery needs a majority of the metadata group, and if that is lost for \
                       good, use `squorum backup salvage`";
            StatusCode::SERVICE_UNAVAILABLE
        }
        RecoveryError::NotInspected(_) => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::CONFLICT,
    };
    rejection(code, &reason)
}

fn describe(plan: &RecoveryPlan) -> ShardRecoveryPlan {
    let ids = |nodes: &BTreeSet<NodeId>| nodes.iter().map(ToString::to_string).collect();
    let shards = plan.0.iter().map(|it| RecoveredShard {
        group: GroupId::for_shard(it.restart.shard).to_string(),
        lost: ids(&it.lost),
        node: it.restart.node.to_string(),
        has_survivor: it.survivor.is_some(),
        messages: it.survivor.as_ref().map_or(0, |survivor| survivor.messages),
    });
    ShardRecoveryPlan {
        lost: ids(&plan.lost()),
        shards: shards.collect(),
    }
}
