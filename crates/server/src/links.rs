//! Sets up connections to and from other nodes, using TLS if this node has a cluster secret or a
//! certificate.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use futures::stream::{self, BoxStream, StreamExt};
use squorum_meta::read;
use squorum_node::{has_root_keys, is_bootstrapped, requires_peer_tls};
use squorum_peer::{BoxedIo, Dialer, PeerTls, accept, accept_tls};
use squorum_store::{StateStore, Store, StoreError};
use squorum_tls::{CertificateError, NodeIdentity};

use crate::configuration::Configuration;
use crate::{changed_files, failure};

const REFUSAL_INTERVAL: Duration = Duration::from_millis(500);

pub(crate) struct Links {
    pub(crate) encryption: Option<PeerTls>,
    pub(crate) dialer: Arc<dyn Dialer>,
    has_peer_port: bool,
}

/// Loads the cluster secret and the certificate directory as a starting node would.
pub(crate) fn check(configuration: &Configuration) -> anyhow::Result<()> {
    identity(configuration).map(drop)
}

fn identity(configuration: &Configuration) -> anyhow::Result<Option<NodeIdentity>> {
    let directory = configuration.cluster_tls_directory.as_deref();
    let secret_file = configuration.cluster_secret_file.as_deref();
    if directory.is_none() && secret_file.is_none() {
        return Ok(None);
    }
    match NodeIdentity::from_sources(directory, secret_file) {
        Ok(identity) => Ok(Some(identity)),
        Err(error @ CertificateError::Secret(_)) => Err(error).context("cluster-secret-file"),
        Err(error) => Err(error).context("cluster-tls-directory"),
    }
}

/// Returns the reason that a node without a secret or a certificate must not open its peer port.
fn plaintext_refusal(store: &StateStore) -> Result<Option<String>, StoreError> {
    let cause = if requires_peer_tls(store)? {
        "uses TLS for all connections between nodes"
    } else if has_root_keys(store)? {
        "has access keys, which anyone could read or bypass through an unprotected peer port"
    } else {
        return Ok(None);
    };
    Ok(Some(format!(
        "--cluster-secret-file or --cluster-tls-directory is required because this cluster \
         {cause}. Copy the secret from another node. If no node has one, create it once with \
         `squorum cluster-secret FILE`, and copy it to every node"
    )))
}

/// Stops a node that learns that it needs TLS, as it may by joining, catching up or being restored.
async fn stop_when_refused(store: StateStore) {
    let reason = loop {
        tokio::time::sleep(REFUSAL_INTERVAL).await;
        // A failure of the store is reported elsewhere.
        if let Ok(Some(reason)) = plaintext_refusal(&store) {
            break reason;
        }
    };
    // Once the store is flushed, the next run refuses to start and exits as any refusal does.
    tokio::task::spawn_blocking(move || match store.flush() {
        Ok(()) => failure::restart(&reason),
        Err(_) => failure::fatal(&reason),
    });
}

impl Links {
    /// Loads the node's cluster secret and certificate, and reloads them whenever their files
    /// change. A node that has neither uses `dialer`.
    pub(crate) fn open(
        configuration: &Configuration,
        dialer: Arc<dyn Dialer>,
    ) -> anyhow::Result<Links> {
        let has_peer_port = !configuration.seeds.is_empty();
        let Some(identity) = identity(configuration)? else {
            return Ok(Links {
                encryption: None,
                dialer,
                has_peer_port,
            });
        };
        let encryption = PeerTls::new(identity);
        let (reloaded, counted) = (encryption.clone(), encryption.clone());
        changed_files::watch(
            encryption.identity().files(),
            move || reloaded.identity().reload(),
            |_| false,
            move |error| {
                counted.identity().record_failed_reload();
                tracing::error!(%error, "could not reload the cluster secret or certificate; the \
                     previous one will be used until a retry succeeds");
            },
        )?;
        Ok(Links {
            dialer: Arc::new(encryption.clone()),
            encryption: Some(encryption),
            has_peer_port,
        })
    }

    /// Decides whether the peer port accepts plaintext. A node without a secret or a certificate fails
    /// if its cluster needs one, and stops as soon as it learns that it does.
    pub(crate) fn enforce_tls_requirement(&self, store: &StateStore) -> anyhow::Result<()> {
        match &self.encryption {
            _ if !self.has_peer_port => {}
            // No other member can depend on plaintext while the node is empty or alone.
            Some(encryption) => {
                let is_alone = read::membership(store)?.members.len() == 1;
                if is_alone || !is_bootstrapped(store)? || requires_peer_tls(store)? {
                    encryption.require();
                }
            }
            None => {
                if let Some(reason) = plaintext_refusal(store)? {
                    anyhow::bail!(reason);
                }
                tokio::spawn(stop_when_refused(store.clone()));
            }
        }
        Ok(())
    }

    /// Returns the stream of connections from other nodes. A node without seeds does not open the
    /// peer port.
    pub(crate) fn incoming(
        &self,
        configuration: &Configuration,
    ) -> anyhow::Result<BoxStream<'static, io::Result<BoxedIo>>> {
        if !self.has_peer_port {
            return Ok(stream::pending().boxed());
        }
        let address = configuration.cluster_listen;
        let listener = squorum_http::listen(address);
        let listener =
            listener.with_context(|| format!("--cluster-listen: cannot listen on {address}"))?;
        let handshakes_max = configuration.open_files.peer_handshakes;
        Ok(match &self.encryption {
            Some(encryption) => accept_tls(listener, encryption.clone(), handshakes_max).boxed(),
            None => accept(listener).boxed(),
        })
    }
}
