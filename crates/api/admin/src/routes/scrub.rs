//! Handlers for the routes under `/scrub`.

use axum::extract::State;
use axum::response::Response;
use squorum_admin_api::scrub::{DamagedMessage, NodeScrub, ScrubOverview, ScrubStarted, ScrubStep};
use squorum_node::scrub_status;

use super::queues::starting;
use super::request::JsonBody;
use super::response::json;
use crate::state::AdminState;

pub(crate) async fn overview(State(state): State<AdminState>) -> Result<Response, Response> {
    let node = state.running().ok_or_else(|| starting(&state))?.node;
    let overview = node.administration.scrub_overview().await;
    let names = node.observer.member_names();
    let nodes = overview.members.iter().map(|(id, report)| NodeScrub {
        id: id.to_string(),
        name: names.label(*id),
        scrub: report.as_ref().map(scrub_status),
    });
    let messages = overview.messages.into_iter().map(|message| DamagedMessage {
        queue_arn: message.queue_arn,
        message_id: message.id,
        group_id: Some(message.group_id).filter(|it| !it.is_empty()),
        sent_at_ms: message.sent_at_ms,
        is_in_transfer: message.is_in_transfer,
        is_lost: message.is_lost,
    });
    Ok(json(&ScrubOverview {
        nodes: nodes.collect(),
        damaged_messages: messages.collect(),
        is_partial: overview.is_partial,
    }))
}

pub(crate) async fn step(
    State(state): State<AdminState>,
    JsonBody(ScrubStep::Start): JsonBody<ScrubStep>,
) -> Result<Response, Response> {
    let node = state.running().ok_or_else(|| starting(&state))?.node;
    let pass = node.administration.start_scrub().await;
    Ok(json(&ScrubStarted { pass }))
}
