//! The parts of the `/keys` handlers that deal with cluster keys and exposed secrets.

use std::collections::BTreeSet;

use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::keys::{
    ClusterKey, ClusterKeyKind, ClusterKeysRotated, ExposedSecret, KeyExposure, Plaintext,
};
use squorum_identities::cluster_keys::{KeyPurpose, RotationError};
use squorum_identities::exposure::Exposure;
use squorum_management::{ClusterKeyInfo, ExposureReport, ManagedNode, Secret};
use squorum_node::EncryptionStart;

use super::keys::change_error_response;
use super::response::{json, rejection};

pub(super) async fn rotate(
    node: &ManagedNode,
    kinds: &BTreeSet<ClusterKeyKind>,
    revoke: bool,
) -> Response {
    let purposes = KeyPurpose::ALL.into_iter();
    let purposes = purposes
        .filter(|it| kinds.contains(&kind_of(*it)))
        .collect();
    let rotated = Box::pin(node.administration.rotate_cluster_keys(&purposes, revoke)).await;
    match rotated.and_then(|()| Ok(node.administration.cluster_keys()?)) {
        Ok(keys) => {
            let keys = keys.into_iter().map(to_cluster_key);
            let cluster_keys = keys.filter(|key| kinds.contains(&key.kind)).collect();
            json(&ClusterKeysRotated { cluster_keys })
        }
        Err(RotationError::Change(error)) => change_error_response(&error),
        Err(error @ RotationError::NotRevocable) => {
            rejection(StatusCode::BAD_REQUEST, &error.to_string())
        }
        Err(error) => rejection(StatusCode::CONFLICT, &error.to_string()),
    }
}

fn kind_of(purpose: KeyPurpose) -> ClusterKeyKind {
    match purpose {
        KeyPurpose::Session => ClusterKeyKind::Session,
        KeyPurpose::ReceiptHandle => ClusterKeyKind::ReceiptHandle,
        KeyPurpose::Sns => ClusterKeyKind::Sns,
        KeyPurpose::Deduplication => ClusterKeyKind::Deduplication,
    }
}

pub(super) fn to_cluster_key(key: ClusterKeyInfo) -> ClusterKey {
    ClusterKey {
        kind: kind_of(key.purpose),
        number: key.number,
        is_current: key.is_current,
        expires_at_ms: key.expires_at.map(|at| at.0),
    }
}

pub(super) fn to_exposure(report: ExposureReport) -> KeyExposure {
    KeyExposure {
        plaintext_messages: match report.encryption_start {
            None | Some(EncryptionStart::Later) => Plaintext::Yes,
            Some(EncryptionStart::Unknown) => Plaintext::Possibly,
            Some(EncryptionStart::AtCreation) => Plaintext::No,
        },
        secrets: report.secrets.into_iter().map(to_exposed_secret).collect(),
        secret_count: report.secret_count,
        unkeyed_digests: report.unkeyed_digests,
        unkeyed_digest_count: report.unkeyed_digest_count,
    }
}

fn to_exposed_secret((secret, exposure): (Secret, Exposure)) -> ExposedSecret {
    let (kind, name, owner) = match secret {
        Secret::AccessKey { id, owner } => ("access-key", id, Some(owner)),
        Secret::ClusterKey { purpose, number } => {
            let kind = kind_of(purpose).name();
            (kind, format!("{kind}/{number}"), None)
        }
    };
    ExposedSecret {
        kind: kind.to_owned(),
        name,
        owner,
        plaintext: match exposure {
            Exposure::Certain => Plaintext::Yes,
            Exposure::Possible => Plaintext::Possibly,
        },
    }
}
