//! Sets up connections to and from other nodes, using TLS if this node has a cluster secret or a
//! certificate.

use std::io;
use std::sync::Arc;

use anyhow::Context;
use futures::stream::{self, BoxStream, StreamExt};
use squorum_peer::{BoxedIo, Dialer, PeerTls, accept, accept_tls};
use squorum_store::StateStore;
use squorum_tls::{CertificateError, NodeIdentity};

use crate::changed_files;
use crate::configuration::Configuration;

pub(crate) struct Links {
    pub(crate) encryption: Option<PeerTls>,
    pub(crate) dialer: Arc<dyn Dialer>,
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

impl Links {
    /// Loads the node's cluster secret and certificate, and reloads them whenever their files
    /// change. A node that has neither uses `dialer`.
    pub(crate) fn open(
        configuration: &Configuration,
        dialer: Arc<dyn Dialer>,
    ) -> anyhow::Result<Links> {
        let Some(identity) = identity(configuration)? else {
            return Ok(Links {
                encryption: None,
                dialer,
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
        })
    }

    /// Disables unencrypted connections if the cluster requires TLS between nodes. Fails if TLS is
    /// required and this node has no certificate.
    pub(crate) fn enforce_tls_requirement(&self, store: &StateStore) -> anyhow::Result<()> {
        if squorum_node::requires_peer_tls(store)? {
            let encryption = self.encryption.as_ref().context(
                "--cluster-tls-directory is required because this cluster uses TLS for all \
                 connections between nodes",
            )?;
            encryption.require();
        }
        Ok(())
    }

    /// Returns the stream of connections from other nodes. A node without seeds does not open the
    /// peer port.
    pub(crate) fn incoming(
        &self,
        configuration: &Configuration,
    ) -> anyhow::Result<BoxStream<'static, io::Result<BoxedIo>>> {
        if configuration.seeds.is_empty() {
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
