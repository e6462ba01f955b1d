//! The handler for `POST /nodes/prepare-stop`, which answers whether a member may stop.

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::{PrepareStop, StopAction, StopOutcome, StopPrepared};
use squorum_management::{AdministrationError, ManagedNode, StopAnswer, StopDecision, StopMode};
use squorum_types::NodeId;

use super::nodes::{member, reject};
use super::request::JsonBody;
use super::response::{json, rejection};
use crate::state::AdminState;

pub(crate) async fn prepare(
    State(state): State<AdminState>,
    JsonBody(request): JsonBody<PrepareStop>,
) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    let node = &running.node;
    let stopping = match &request.node {
        None => node.members.node_id(),
        Some(text) => match member(&node.observer.status().nodes, text) {
            Ok(id) => id,
            Err(reason) => return rejection(StatusCode::BAD_REQUEST, &reason),
        },
    };
    match execute(node, stopping, request.action).await {
        Ok(mut prepared) => {
            prepared.message = node.observer.member_names().replace_ids(&prepared.message);
            json(&prepared)
        }
        Err(error) => reject(node, &error),
    }
}

async fn execute(
    node: &ManagedNode,
    stopping: NodeId,
    action: StopAction,
) -> Result<StopPrepared, AdministrationError> {
    let mode = match action {
        StopAction::Permit => StopMode::Permit,
        StopAction::Check => StopMode::Check,
        StopAction::Cancel => {
            node.administration.cancel_stop(stopping).await?;
            return Ok(StopPrepared {
                node: stopping.to_string(),
                outcome: StopOutcome::Canceled,
                has_permit: false,
                group: None,
                waiting_for: None,
                message: format!("Node {stopping} holds no stop permit anymore."),
            });
        }
    };
    let decision = node.administration.prepare_stop(stopping, mode).await?;
    Ok(describe(stopping, decision))
}

fn describe(node: NodeId, decision: StopDecision) -> StopPrepared {
    let (outcome, group, waiting_for) = match decision.answer {
        StopAnswer::Safe => (StopOutcome::Safe, None, None),
        StopAnswer::TooFewVoters(group) => (StopOutcome::TooFewVoters, Some(group), None),
        StopAnswer::NoMajority(group) => (StopOutcome::NoMajority, Some(group), None),
        StopAnswer::Wait { group, member, .. } => (StopOutcome::Wait, Some(group), Some(member)),
    };
    let permit = match (outcome, decision.has_permit) {
        (StopOutcome::Safe, true) => {
            " It holds a stop permit for five minutes or until it restarts."
        }
        _ => "",
    };
    StopPrepared {
        node: node.to_string(),
        outcome,
        has_permit: decision.has_permit,
        group: group.map(|it| it.to_string()),
        waiting_for: waiting_for.map(|it| it.to_string()),
        message: format!("Node {node} {}.{permit}", decision.answer),
    }
}
