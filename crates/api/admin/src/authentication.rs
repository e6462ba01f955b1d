//! Compares the node's own settings for authentication with the state of its cluster.

use std::error::Error;
use std::time::Duration;

use squorum_identities::{AccessState, CredentialError, Identities, RootKey, install_root_keys};
use squorum_node::{Finding, FindingKind};
use squorum_pipeline::{AllowedHosts, AuthenticationRequired};

use crate::running::Running;

const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// The settings that decide whom the admin port serves, even before the node has started.
#[derive(Debug)]
pub struct AuthenticationSettings {
    pub required: Option<AuthenticationRequired>,
    pub allowed_hosts: AllowedHosts,
    /// The keys in the node's root credentials file.
    pub root_keys: Vec<RootKey>,
}

impl AuthenticationSettings {
    /// Returns the reason for which the node rejects all clients, if it does. A node that is still
    /// catching up may not know yet that authentication is enabled, so check its health first.
    pub fn refusal(&self, running: &Running) -> Option<AuthenticationRequired> {
        self.required
            .filter(|it| it.is_unmet(running.node.access()))
    }

    /// On a node that may serve without authentication, gives a cluster that has no root keys those of
    /// the file. Enabling authentication is left to the operator, because it locks clients out for good.
    pub(crate) async fn install_root_keys(&self, running: &Running) {
        if self.required.is_some() || self.root_keys.is_empty() {
            return;
        }
        let (node, mut logged) = (&running.node, String::new());
        let install = async || -> Result<_, Box<dyn Error + Send + Sync>> {
            node.administration.close_peer_port().await?;
            Ok(install_root_keys(&**node.gateway(), &self.root_keys).await?)
        };
        while node.access() == AccessState::Open {
            if node.health().ready {
                match install().await.map_err(|error| error.to_string()) {
                    Ok(keys) if keys.is_empty() => {}
                    Ok(_) => tracing::warn!(
                        "installed the keys of the root credentials file, but any credentials work \
                         until you run `squorum secure`"
                    ),
                    Err(error) if error == logged => {}
                    Err(error) => {
                        tracing::warn!(error, "cannot install the root credentials yet");
                        logged = error;
                    }
                }
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    pub(crate) fn finding(&self, running: &Running) -> Option<Finding> {
        if running.node.health().ready
            && let Some(refusal) = self.refusal(running)
        {
            return Some(Finding::new(
                FindingKind::AuthenticationRequired,
                "this node rejects all clients",
                format!("It is not ready, because {}.", refusal.cause()),
                format!("To make it serve, {}.", refusal.remedy()),
            ));
        }
        let gateway = running.node.gateway();
        let unknown = self.root_keys.iter().map(|key| &*key.access_key_id);
        let unknown =
            Vec::from_iter(unknown.filter(|id| {
                matches!(gateway.credential(id, None), Err(CredentialError::Unknown))
            }));
        (!unknown.is_empty() && running.node.access() != AccessState::Open).then(|| {
            Finding::new(
                FindingKind::RootCredentialsUnused,
                "the root credentials file of this node has keys that do not work",
                format!(
                    "The cluster has other root keys. It does not add {}, because a key that is \
                     missing may have been revoked.",
                    unknown.join(", ")
                ),
                "Remove root-credentials-file from the node's settings, or put a current root key \
                 into the file. `squorum secure --new-root-key` creates one.",
            )
        })
    }
}
