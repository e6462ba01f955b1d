//! Handlers for the routes under `/restore`.

use std::sync::Arc;

use axum::extract::{Query, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use http_body_util::BodyExt;
use serde::Deserialize;
use squorum_admin_api::backup::CHUNK_CONTENT_TYPE;
use squorum_admin_api::restore::{
    BackupDescription, GroupProgress, RestoreFinished, RestoreNumber, RestoreStatus, RestoreStep,
    RestoredAccessKey,
};
use squorum_management::ManagedNode;
use squorum_management::backup::{self, BackupError, RestorePlan, RestoredKey, WrappedKey};
use squorum_types::GroupId;

use super::backup::on_node;
use super::request::{JsonBody, has_content_type};
use super::response::{json, rejection};
use crate::state::AdminState;

const ID_CHARACTERS_MAX: usize = 128;

pub(crate) async fn status(State(state): State<AdminState>) -> Response {
    on_node(&state, |node| async move {
        let restore = node.backups.restore_state().await?;
        Ok(json(&RestoreStatus {
            cluster_id: node.backups.cluster_id().to_string(),
            is_in_progress: restore.is_in_progress(),
            is_authentication_enabled: node.backups.is_authentication_enabled()?,
            backup: Some(restore.backup).filter(|id| !id.is_empty()),
        }))
    })
    .await
}

pub(crate) async fn step(
    State(state): State<AdminState>,
    JsonBody(step): JsonBody<RestoreStep>,
) -> Response {
    on_node(&state, |node| run_step(node, step)).await
}

async fn run_step(node: Arc<ManagedNode>, step: RestoreStep) -> Result<Response, BackupError> {
    if let RestoreStep::Begin { backup } = &step
        && backup.has_access_keys
        && let Err(error) = node.administration.close_peer_port().await
    {
        return Ok(super::nodes::reject(&node, &error));
    }
    Ok(match step {
        RestoreStep::Begin { backup } => match plan(backup) {
            Some(plan) => {
                let restore = node.backups.begin_restore(plan).await?;
                json(&RestoreNumber { restore })
            }
            None => rejection(StatusCode::BAD_REQUEST, "invalid backup ID or wrapped key"),
        },
        RestoreStep::Prepare { restore, group } => {
            progress(node.backups.prepare_group(restore, GroupId(group)).await?)
        }
        RestoreStep::FinishShard {
            restore,
            group,
            chunks,
            clock_ms,
        } => {
            node.backups
                .finish_shard(restore, GroupId(group), chunks, clock_ms)
                .await?;
            json(&RestoreNumber { restore })
        }
        RestoreStep::Finish { restore, chunks } => {
            let keys = node
                .backups
                .finish_restore(restore, chunks)
                .await?
                .into_iter();
            let keys = keys.map(|RestoredKey { id, account, user }| RestoredAccessKey {
                id,
                account,
                user,
            });
            json(&RestoreFinished {
                access_keys: keys.collect(),
            })
        }
    })
}

fn plan(backup: BackupDescription) -> Option<RestorePlan> {
    let wrapped_keys = backup.wrapped_keys.into_iter().map(|key| {
        let ciphertext = hex::decode(key.ciphertext).ok()?.into();
        Some(WrappedKey {
            id: key.id,
            ciphertext,
        })
    });
    let is_valid = |id: &String| {
        (1..=ID_CHARACTERS_MAX).contains(&id.len()) && id.bytes().all(|it| it.is_ascii_graphic())
    };
    Some(RestorePlan {
        backup: Some(backup.id).filter(is_valid)?,
        feature_level: backup.feature_level,
        shard_count: backup.shards,
        added_shard_count: backup.added_shards.unwrap_or(0),
        bytes: backup.bytes,
        metadata_bytes: backup.metadata_bytes,
        master_keys: backup.master_keys,
        wrapped_keys: wrapped_keys.collect::<Option<_>>()?,
        kms_cluster_id: backup.kms_cluster_id,
    })
}

fn progress(
    backup::GroupProgress {
        is_prepared,
        chunks,
    }: backup::GroupProgress,
) -> Response {
    json(&GroupProgress {
        is_prepared,
        chunks,
    })
}

#[derive(Debug, Deserialize)]
pub(crate) struct ChunkQuery {
    restore: u32,
    group: u32,
    index: u64,
}

pub(crate) async fn load_chunk(
    State(state): State<AdminState>,
    Query(query): Query<ChunkQuery>,
    request: Request,
) -> Response {
    // A browser does not send this content type to another origin without a CORS preflight.
    if !has_content_type(request.headers(), CHUNK_CONTENT_TYPE) {
        let reason = format!("the Content-Type header must be {CHUNK_CONTENT_TYPE}");
        return rejection(StatusCode::UNSUPPORTED_MEDIA_TYPE, &reason);
    }
    // The port has already read the body into memory and limited its size.
    let chunk = request
        .into_body()
        .collect()
        .await
        .unwrap_or_default()
        .to_bytes();
    on_node(&state, |node| async move {
        let loaded =
            node.backups
                .load_chunk(query.restore, GroupId(query.group), query.index, chunk);
        Ok(progress(loaded.await?))
    })
    .await
}
