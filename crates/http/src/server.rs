//! Accepts connections, bounds what they may take, ends them in good order.

use std::future::Future;
use std::net::SocketAddr;
use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::task::JoinSet;

use super::connection::{self, Handler, Peers, Shared};
use super::origin::Source;
use super::sockets::{Arrival, BindError, Sockets};
use super::stream::Stream;
use super::{Ingress, Limits};

/// A server that has its ports and serves once it [runs](Server::run).
#[derive(Debug)]
pub struct Server {
    sockets: Sockets,
    local_addresses: Arc<[SocketAddr]>,
    shared: Shared,
    connections: Arc<Semaphore>,
}

/// Knows a server whether it runs or not.
#[derive(Clone, Debug)]
pub struct ServerHandle {
    local_addresses: Arc<[SocketAddr]>,
    connections: Arc<Semaphore>,
    connections_max: usize,
}

impl ServerHandle {
    /// Where the server listens first of all, with the port that it got.
    pub fn local_address(&self) -> SocketAddr {
        self.local_addresses[0]
    }

    /// Everywhere that the server listens, in the order of its listeners.
    pub fn local_addresses(&self) -> &[SocketAddr] {
        &self.local_addresses
    }

    /// Maximum number of open connections.
    pub fn connections_max(&self) -> usize {
        self.connections_max
    }

    /// Open connections, including the one that the server waits for.
    pub fn connection_count(&self) -> usize {
        self.connections_max
            .saturating_sub(self.connections.available_permits())
    }
}

impl Server {
    /// Takes the ports, of which there must be one. Connections queue up in the kernel until
    /// [`run`](Self::run). The limits are those of all listeners together.
    pub async fn bind(ingress: impl Into<Ingress>, limits: Limits) -> Result<Server, BindError> {
        let ingress = ingress.into();
        let sockets = Sockets::bind(&ingress.listeners)?;
        let permits = |count: usize| Arc::new(Semaphore::new(count.min(Semaphore::MAX_PERMITS)));
        Ok(Server {
            local_addresses: sockets.addresses().collect(),
            sockets,
            connections: permits(limits.connections_max.max(1)),
            shared: Shared {
                // The largest body must find room.
                request_bytes: permits(limits.request_bytes_max.max(limits.body_bytes_max)),
                response_bytes: permits(limits.response_bytes_max),
                limits,
                ingress: Arc::new(ingress),
            },
        })
    }

    pub fn handle(&self) -> ServerHandle {
        ServerHandle {
            local_addresses: Arc::clone(&self.local_addresses),
            connections: Arc::clone(&self.connections),
            connections_max: self.shared.limits.connections_max.max(1),
        }
    }

    /// Serves until `shutdown` is ready. Then no connection is accepted any more, requests under way
    /// have the grace period to end, and what is left is cut off.
    pub async fn run<H: Handler>(mut self, handler: Arc<H>, shutdown: impl Future<Output = ()>) {
        let (begin_shutdown, shutdown_begun) = watch::channel(false);
        let mut connections = JoinSet::new();
        let mut shutdown = std::pin::pin!(shutdown);
        loop {
            tokio::select! {
                () = shutdown.as_mut() => break,
                // Keeps the set as small as the number of open connections.
                Some(_) = connections.join_next() => {}
                (arrival, permit) = self.accept() => {
                    let (handler, shared) = (Arc::clone(&handler), self.shared.clone());
                    let shutdown_begun = shutdown_begun.clone();
                    connections.spawn(async move {
                        serve(handler, shared, arrival, shutdown_begun).await;
                        drop(permit);
                    });
                }
            }
        }
        drop(self.sockets);
        begin_shutdown.send_replace(true);
        let ended = async { while connections.join_next().await.is_some() {} };
        let grace = self.shared.limits.shutdown_grace;
        if tokio::time::timeout(grace, ended).await.is_err() {
            tracing::debug!(count = connections.len(), "cut off connections");
            connections.shutdown().await;
        }
    }

    /// The next connection with its share of all connections.
    async fn accept(&mut self) -> (Arrival, OwnedSemaphorePermit) {
        let permit = match Arc::clone(&self.connections).acquire_owned().await {
            Ok(permit) => permit,
            // Nobody closes the semaphore.
            Err(_) => std::future::pending().await,
        };
        (self.sockets.accept().await, permit)
    }
}

/// Serves a connection once it is known whose it is.
async fn serve<H: Handler>(
    handler: Arc<H>,
    shared: Shared,
    arrival: Arrival,
    mut shutdown: watch::Receiver<bool>,
) {
    let Arrival {
        mut stream,
        client,
        listener,
    } = arrival;
    // A response is one write; nothing is gained by waiting for more.
    if let Err(error) = stream.set_nodelay(true) {
        tracing::debug!(%error, %client, "cannot set TCP_NODELAY");
        return;
    }
    let local = stream.local_addr().unwrap_or(listener.address);
    let header_timeout = shared.limits.head_timeout;
    let opened = async {
        let ingress = &*shared.ingress;
        let source = Source::of(&mut stream, client.ip(), &listener, ingress, header_timeout);
        let source = source.await.map_err(|error| error.to_string())?;
        let stream = Stream::open(stream, ingress.tls.as_ref(), &shared.limits).await;
        let stream = stream.map_err(|error| error.to_string())?;
        Ok::<_, String>((source.over(&stream), stream))
    };
    let opened = tokio::select! {
        biased;
        opened = opened => opened,
        () = connection::begun(&mut shutdown) => return,
    };
    match opened {
        Ok((source, stream)) => {
            let peers = Peers { client, local };
            connection::serve(handler, shared, stream, peers, source, shutdown).await;
        }
        Err(error) => {
            tracing::debug!(error, %client, listener = %listener.address, "connection closed");
        }
    }
}
