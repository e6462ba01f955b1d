//! Sets up connections to and from other nodes, using TLS if this node has a certificate.

use std::io;
use std::sync::Arc;

use anyhow::Context;
use futures::stream::{self, BoxStream, StreamExt};
use squorum_peer::{BoxedIo, Dialer, PeerTls, accept, accept_tls};
use squorum_store::StateStore;
use squorum_tls::NodeIdentity;

use crate::changed_files;
use crate::configuration::Configuration;

pub(crate) struct Links {
    pub(crate) encryption: Option<PeerTls>,
    pub(crate) dialer: Arc<dyn Dialer>,
}

impl Links {
    /// Loads the node's cluster certificate, if one is configured, and reloads it whenever its
    /// files change. Without a certificate, the node uses `dialer`.
    pub(crate) fn open(
        configuration: &Configuration,
        dialer: Arc<dyn Dialer>,
    ) -> anyhow::Result<Links> {
        let Some(directory) = &configuration.cluster_tls_directory else {
            return Ok(Links {
                encryption: None,
                dialer,
            });
        };
        let encryption = PeerTls::new(NodeIdentity::open(directory)?);
        let (reloaded, counted) = (encryption.clone(), encryption.clone());
        changed_files::watch(
            encryption.identity().files(),
            move || reloaded.identity().reload(),
            |_| false,
            move |error| {
                counted.identity().record_failed_reload();
                tracing::error!(%error, "could not reload the cluster certificate; the previous certificate will \
                     be used until a retry succeeds");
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
