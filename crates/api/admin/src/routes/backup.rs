//! Handlers for the routes under `/backup`.
//!
//! Chunks may contain secrets. Reading them requires the random snapshot ID, which only `POST /backup`
//! reveals. This matters while root keys exist but authentication is not enabled yet, because only
//! POST requests are authorized in that state.

use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use squorum_admin_api::backup::{
    BackupBegun, BackupEnded, BackupStep, CHUNK_CONTENT_TYPE, CapturedGroup, ChunkList, ListedChunk,
};
use squorum_admin_api::parse_node_id;
use squorum_management::ManagedNode;
use squorum_management::backup::{BackupError, Backups, ChunkPlace, ClusterSnapshot, SnapshotId};
use squorum_types::service::Authorized;
use squorum_types::{GroupId, Timestamp};

use super::Target;
use super::request::JsonBody;
use super::response::{json, rejection};
use crate::state::AdminState;

/// Runs `handle` on the running node, and converts its error to a response.
pub(super) async fn on_node<F: Future<Output = Result<Response, BackupError>>>(
    state: &AdminState,
    handle: impl FnOnce(Arc<ManagedNode>) -> F,
) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    let (status, reason) = match Box::pin(handle(running.node.clone())).await {
        Ok(response) => return response,
        Err(BackupError::Unavailable(reason)) => (StatusCode::SERVICE_UNAVAILABLE, reason),
        Err(BackupError::Rejected(reason)) => (StatusCode::CONFLICT, reason),
        Err(error @ BackupError::PlaintextSecrets) => (StatusCode::FORBIDDEN, error.to_string()),
    };
    rejection(
        status,
        &running.node.observer.member_names().replace_ids(&reason),
    )
}

pub(crate) async fn step(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    JsonBody(step): JsonBody<BackupStep>,
) -> Response {
    on_node(&state, |node| async move {
        match step {
            BackupStep::Begin { max_pause_ms } => {
                if target.hides_secrets {
                    node.backups.check_stored_secrets()?;
                }
                let captured = node
                    .backups
                    .capture_cluster(Duration::from_millis(max_pause_ms));
                Ok(json(&begun(captured.await?)))
            }
            BackupStep::End {
                snapshot,
                taken_at_ms,
            } => {
                let Some(snapshot) = parse_snapshot(&snapshot) else {
                    return Ok(rejection(StatusCode::BAD_REQUEST, "invalid snapshot ID"));
                };
                node.backups.release_cluster(snapshot).await;
                if let Some(at_ms) = taken_at_ms {
                    node.backups.record_backup(Timestamp(at_ms)).await?;
                }
                let is_recorded = taken_at_ms.is_some();
                Ok(json(&BackupEnded { is_recorded }))
            }
        }
    })
    .await
}

fn begun(captured: ClusterSnapshot) -> BackupBegun {
    let groups = captured
        .groups
        .iter()
        .map(|(node, position)| CapturedGroup {
            node: node.to_string(),
            term: position.term,
            index: position.index,
            clock_ms: position.clock_ms,
        });
    BackupBegun {
        snapshot: hex::encode(captured.snapshot.0),
        taken_at_ms: captured.taken_at.0,
        paused_ms: captured.paused.as_micros().div_ceil(1000) as u64,
        messages: captured.messages,
        groups: groups.collect(),
    }
}

#[derive(Debug, Deserialize)]
pub(crate) struct PlaceQuery {
    snapshot: String,
    node: String,
    group: u32,
    #[serde(default)]
    start: String,
}

impl PlaceQuery {
    fn parse(&self) -> Option<ChunkPlace> {
        Some(ChunkPlace {
            snapshot: parse_snapshot(&self.snapshot)?,
            node: parse_node_id(&self.node).ok()?,
            group: GroupId(self.group),
            start: hex::decode(&self.start).ok()?.into(),
        })
    }
}

fn parse_snapshot(text: &str) -> Option<SnapshotId> {
    hex::decode(text).ok()?.try_into().ok().map(SnapshotId)
}

fn invalid_place() -> Response {
    rejection(
        StatusCode::BAD_REQUEST,
        "invalid snapshot ID, node ID or start key",
    )
}

pub(crate) async fn list_chunks(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    Query(query): Query<PlaceQuery>,
) -> Response {
    let Some(place) = query.parse() else {
        return invalid_place();
    };
    on_node(&state, |node| async move {
        if target.hides_secrets {
            node.backups.check_encryption()?;
        }
        let page = node.backups.list_chunks(place).await?;
        let chunks = page.chunks.into_iter().map(|(start, chunk)| ListedChunk {
            start: hex::encode(start),
            digest: hex::encode(chunk.digest),
            bytes: chunk.bytes,
            table: chunk.table,
            messages: chunk.messages,
            stubs: chunk.stubs,
        });
        Ok(json(&ChunkList {
            chunks: chunks.collect(),
            next: page.next.map(hex::encode),
            applied_entries: node.backups.applied_entries(),
            is_outdated: page.is_outdated,
        }))
    })
    .await
}

pub(crate) async fn read_chunk(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    Query(query): Query<PlaceQuery>,
) -> Response {
    let Some(place) = query.parse() else {
        return invalid_place();
    };
    on_node(&state, |node| async move {
        let chunk = node.backups.read_chunk(place.clone()).await?;
        if target.hides_secrets {
            node.backups.check_encryption()?;
            Backups::check_chunk(place.group, &chunk)?;
        }
        Ok(([(header::CONTENT_TYPE, CHUNK_CONTENT_TYPE)], chunk).into_response())
    })
    .await
}
