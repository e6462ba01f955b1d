//! Accepts connections, enforces resource limits and handles graceful shutdown.

use std::future::Future;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use squorum_types::Claimant;
use squorum_types::service::QuotaUsage;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::connection::{self, Connection, Handler, Peers};
use super::connection_table::Slot;
use super::eviction::Resource;
use super::exchange::Exchange;
use super::origin::Source;
use super::shared::Shared;
use super::sockets::{Accepted, BindError, Sockets};
use super::stream::Stream;
use super::{Ingress, LimitCounts, Limits};

/// How often to look for connections to evict while a resource is in short supply.
const EVICTION_INTERVAL: Duration = Duration::from_millis(20);
/// When the server reaches its connection limit, it tries to evict `1 / EVICTED_SLOTS_DIVISOR` of
/// its connections at once. Choosing which connections to evict requires scanning all of them, so
/// it is cheaper to evict in batches.
const EVICTED_SLOTS_DIVISOR: usize = 64;
/// How long to keep a connection open if it exceeds the per-address limit. This gives the client
/// time to send a request and receive an error response.
const REJECTION_TIMEOUT: Duration = Duration::from_secs(2);

/// An HTTP server that is bound to its addresses. Call [`run`](Server::run) to start serving.
#[derive(Debug)]
pub struct Server {
    sockets: Sockets,
    local_addresses: Arc<[SocketAddr]>,
    shared: Arc<Shared>,
    /// The number of slots that the last eviction is still expected to free.
    expected_slots: usize,
}

/// A handle for inspecting a server's addresses and statistics, whether or not the server is
/// running.
#[derive(Clone, Debug)]
pub struct ServerHandle {
    local_addresses: Arc<[SocketAddr]>,
    shared: Arc<Shared>,
}

impl ServerHandle {
    /// Returns the bound address of the first listener, including the assigned port.
    pub fn local_address(&self) -> SocketAddr {
        self.local_addresses[0]
    }

    /// Returns the bound addresses of all listeners, in the order in which they were configured.
    pub fn local_addresses(&self) -> &[SocketAddr] {
        &self.local_addresses
    }

    /// Returns the maximum number of open connections.
    pub fn connections_max(&self) -> usize {
        self.shared.limits.connections_max
    }

    /// Returns the number of open connections.
    pub fn connection_count(&self) -> usize {
        self.shared.connections.count()
    }

    pub fn limit_counts(&self) -> LimitCounts {
        self.shared.metrics.read()
    }

    /// Returns the usage of the client address with the most connections, if their number is limited.
    pub fn quota_usage(&self) -> Option<QuotaUsage> {
        self.shared.address_limit.as_ref()?.highest_usage()
    }
}

impl Server {
    /// Binds all listeners. There must be at least one listener, and `limits` applies to all of
    /// them combined.
    ///
    /// Incoming connections wait in the listen backlog until [`run`](Self::run) is called.
    pub async fn bind(ingress: impl Into<Ingress>, limits: Limits) -> Result<Server, BindError> {
        let ingress = ingress.into();
        let sockets = Sockets::bind(&ingress.listeners)?;
        Ok(Server {
            local_addresses: sockets.addresses().collect(),
            sockets,
            shared: Shared::new(ingress, limits),
            expected_slots: 0,
        })
    }

    pub fn handle(&self) -> ServerHandle {
        ServerHandle {
            local_addresses: Arc::clone(&self.local_addresses),
            shared: Arc::clone(&self.shared),
        }
    }

    /// Serves connections until `shutdown` completes.
    ///
    /// The server then stops accepting connections and gives pending requests the grace period to
    /// finish. Any connections that are still open after that are closed.
    pub async fn run<H: Handler>(mut self, handler: Arc<H>, shutdown: impl Future<Output = ()>) {
        let (begin_shutdown, shutdown_begun) = watch::channel(false);
        let (shared, mut connections) = (Arc::clone(&self.shared), JoinSet::new());
        let accept = async {
            loop {
                let (accepted, slot) = self.accept(&mut connections).await;
                let (handler, shared) = (Arc::clone(&handler), Arc::clone(&self.shared));
                let shutdown = shutdown_begun.clone();
                connections.spawn(serve(handler, shared, accepted, slot, shutdown));
            }
        };
        tokio::select! {
            () = shutdown => {}
            () = accept => {}
            () = reclaim_memory(&shared) => {}
        }
        drop(self.sockets);
        begin_shutdown.send_replace(true);
        let ended = async { while connections.join_next().await.is_some() {} };
        if timeout(shared.limits.shutdown_grace, ended).await.is_err() {
            tracing::debug!(
                count = connections.len(),
                "closing connections that are still open after the shutdown grace period"
            );
            connections.shutdown().await;
        }
    }

    /// Accepts the next connection and waits until a slot is available for it.
    async fn accept(&mut self, connections: &mut JoinSet<()>) -> (Accepted, Slot) {
        let accepted = loop {
            tokio::select! {
                // Reap finished tasks so that the set does not grow without bound.
                Some(_) = connections.join_next() => {}
                accepted = self.sockets.accept() => break accepted,
            }
        };
        let (table, limits) = (&self.shared.connections, &self.shared.limits);
        while table.count() >= limits.connections_max {
            if self.expected_slots == 0 {
                self.expected_slots = limits.connections_max.div_ceil(EVICTED_SLOTS_DIVISOR);
                table.evict(Resource::Slot, self.expected_slots, limits);
            }
            if timeout(EVICTION_INTERVAL, connections.join_next())
                .await
                .is_err()
            {
                self.expected_slots = 0;
            }
        }
        self.expected_slots = self.expected_slots.saturating_sub(1);
        let exchange = Exchange::new(limits.idle_timeout, limits.head_timeout);
        let source = Source::plain(
            accepted.client.ip(),
            &accepted.listener,
            &self.shared.ingress,
        );
        exchange.set_claimant(Claimant::unidentified(source.client_network()));
        (accepted, table.insert(exchange))
    }
}

/// Evicts connections whenever a pool is short of memory. Never returns.
async fn reclaim_memory(shared: &Shared) {
    let pools = [
        (Resource::RequestMemory, &shared.memory.requests),
        (Resource::ResponseMemory, &shared.memory.responses),
    ];
    loop {
        let mut is_short = false;
        for (resource, pool) in pools {
            let bytes = pool.take_deficit();
            if bytes > 0 {
                is_short = true;
                shared.connections.evict(resource, bytes, &shared.limits);
            }
        }
        match is_short {
            true => sleep(EVICTION_INTERVAL).await,
            false => shared.memory.shortage().await,
        }
    }
}

/// Serves a connection until it is closed or evicted.
async fn serve<H: Handler>(
    handler: Arc<H>,
    shared: Arc<Shared>,
    accepted: Accepted,
    slot: Slot,
    shutdown: watch::Receiver<bool>,
) {
    let (client, listener) = (accepted.client, accepted.listener.address);
    tokio::select! {
        biased;
        result = open_and_serve(handler, &shared, accepted, &slot.exchange, shutdown) => {
            if let Err(error) = result {
                tracing::debug!(error, %client, %listener, "connection closed");
            }
        }
        resource = slot.exchange.evicted(&shared.limits) => {
            tracing::debug!(?resource, %client, %listener, "connection evicted");
            match resource {
                Resource::Slot => shared.metrics.evicted_for_slots.increment(),
                _ => shared.metrics.evicted_for_memory.increment(),
            }
        }
    }
}

/// Identifies the client, applies the per-address limit, completes any TLS handshake, and serves
/// the connection.
async fn open_and_serve<H: Handler>(
    handler: Arc<H>,
    shared: &Arc<Shared>,
    accepted: Accepted,
    exchange: &Arc<Exchange>,
    mut shutdown: watch::Receiver<bool>,
) -> Result<(), String> {
    let Accepted {
        mut stream,
        client,
        listener,
    } = accepted;
    // Each response is sent in a single write, so Nagle's algorithm would only add latency.
    let nodelay = stream.set_nodelay(true);
    nodelay.map_err(|error| format!("cannot set TCP_NODELAY: {error}"))?;
    let local = stream.local_addr().unwrap_or(listener.address);
    let (ingress, mut limits) = (&shared.ingress, shared.limits);
    let opened = async {
        let source = Source::identify(
            &mut stream,
            client.ip(),
            &listener,
            ingress,
            limits.head_timeout,
        );
        let source = source.await.map_err(|error| error.to_string())?;
        exchange.set_claimant(Claimant::unidentified(source.client_network()));
        let limit = shared.address_limit.as_ref().zip(source.client_network());
        let admission = limit.map(|(limit, network)| limit.admit(network));
        let is_rejected = admission
            .as_ref()
            .is_some_and(|it| it.as_ref().is_none_or(|it| it.is_rejected));
        if is_rejected {
            shared.metrics.rejected_by_address.increment();
            limits.idle_timeout = REJECTION_TIMEOUT;
        }
        let admission =
            admission.map(|it| it.ok_or("the client address has too many open connections"));
        let admission = admission.transpose()?;
        let stream = Stream::open(stream, ingress.tls.as_ref(), &limits).await;
        let stream = stream.map_err(|error| error.to_string())?;
        Ok::<_, String>((source.with_tls_state(&stream), stream, admission))
    };
    let (source, stream, admission) = tokio::select! {
        biased;
        opened = opened => opened?,
        () = connection::wait_for_shutdown(&mut shutdown) => return Ok(()),
    };
    let is_rejected = admission.as_ref().is_some_and(|it| it.is_rejected);
    exchange.open(limits.idle_timeout);
    let (shared, exchange) = (Arc::clone(shared), Arc::clone(exchange));
    let connection = Connection::new(
        shared,
        exchange,
        Peers { client, local },
        source,
        is_rejected,
    );
    connection::serve(handler, connection, stream, shutdown).await;
    Ok(())
}
