//! Handlers for `/keys`, which lists and rotates encryption keys.

use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use squorum_admin_api::keys::{
    AccountKey, KeyReport, KeyRotated, KeyRotation, KmsKey, KmsMessageScan, MemberKeys,
    SecretRecords,
};
use squorum_management::{KeyOverview, ManagedNode, NeededKmsKeys, NodeKeys};
use squorum_records::{ChangeError, RecordError};
use squorum_types::AccountId;

use super::cluster_keys::{self, to_cluster_key, to_exposure};
use super::request::JsonBody;
use super::response::{json, rejection};
use crate::state::AdminState;

#[derive(Debug, Deserialize)]
pub(crate) struct KeysQuery {
    /// Whether to scan the stored messages to find out which KMS keys are needed to decrypt them.
    #[serde(default)]
    messages: bool,
}

pub(crate) async fn show(
    State(state): State<AdminState>,
    Query(query): Query<KeysQuery>,
) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    match running.node.administration.key_overview() {
        Ok(overview) => {
            let needed = running
                .node
                .administration
                .needed_kms_keys(&overview, query.messages);
            let needed = needed.await;
            let own_keys = running
                .node
                .administration
                .cluster_keys()
                .unwrap_or_default();
            let exposure = running.node.administration.exposure_report().await;
            json(&KeyReport {
                cluster_keys: own_keys.into_iter().map(to_cluster_key).collect(),
                exposure: exposure.ok().map(to_exposure),
                ..to_report(overview, needed)
            })
        }
        Err(error) => change_error_response(&error.into()),
    }
}

pub(crate) async fn rotate(
    State(state): State<AdminState>,
    JsonBody(rotation): JsonBody<KeyRotation>,
) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    match (rotation.account, rotation.keys.is_empty(), rotation.revoke) {
        (Some(account), true, false) => rotate_account_key(&running.node, &account).await,
        (None, false, revoke) => cluster_keys::rotate(&running.node, &rotation.keys, revoke).await,
        _ => {
            let reason = "the request must set exactly one of `account` and `keys`; `revoke` can only \
                 be used together with `keys`";
            rejection(StatusCode::BAD_REQUEST, reason)
        }
    }
}

async fn rotate_account_key(node: &ManagedNode, account: &str) -> Response {
    let Some(account) = AccountId::parse(account) else {
        return rejection(StatusCode::BAD_REQUEST, "the account ID must be 12 digits");
    };
    match node.administration.rotate_account_key(&account).await {
        Ok(Some(account_key)) => json(&KeyRotated { account_key }),
        Ok(None) => {
            let reason = "encryption at rest is not enabled yet; start all nodes with the same \
                 --master-key-file, and then wait a few seconds";
            rejection(StatusCode::CONFLICT, reason)
        }
        Err(error) => change_error_response(&error),
    }
}

pub(super) fn change_error_response(error: &ChangeError) -> Response {
    let status = match error {
        ChangeError::Conflict | ChangeError::Quota(_) => StatusCode::CONFLICT,
        ChangeError::Store(RecordError::Unavailable { .. }) => StatusCode::SERVICE_UNAVAILABLE,
        ChangeError::Store(RecordError::Internal { .. }) => StatusCode::INTERNAL_SERVER_ERROR,
    };
    rejection(status, &error.to_string())
}

fn to_report(overview: KeyOverview, needed: NeededKmsKeys) -> KeyReport {
    let kms_keys = needed.keys.into_iter().map(|(key, uses)| KmsKey {
        key,
        master_keys: uses.master_keys,
        messages: needed.messages.map(|_| uses.messages),
    });
    let (master_key, since) = overview.encryption.unzip();
    let node = |keys: NodeKeys| MemberKeys {
        node: keys.node.to_string(),
        name: keys.name,
        master_keys: keys.master_keys,
        can_decrypt: keys.can_decrypt,
    };
    let account_keys = overview.account_keys.into_iter();
    let secrets = overview.secrets.into_iter();
    KeyReport {
        cluster_keys: Vec::new(),
        exposure: None,
        kms_keys: kms_keys.collect(),
        message_scan: needed.messages.map(|scan| KmsMessageScan {
            is_complete: scan.is_complete,
            unidentified: scan.unidentified,
        }),
        master_key,
        pending_master_key: overview.pending_master_key,
        since_ms: since.map(|since| since.0),
        nodes: overview.nodes.into_iter().map(node).collect(),
        account_keys: account_keys
            .map(|(name, created_at)| AccountKey {
                name,
                created_at_ms: created_at.0,
            })
            .collect(),
        secrets: secrets
            .map(|(master_key, records)| SecretRecords {
                master_key: Some(master_key).filter(|name| !name.is_empty()),
                records,
            })
            .collect(),
    }
}
