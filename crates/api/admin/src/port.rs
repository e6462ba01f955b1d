//! Binds and serves the admin port.
//!
//! The port is served from before the node starts: a node that waits for its seeds is live, says what
//! it waits for, and shows what there is to see.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use squorum_http::{BindError, Ingress, Limits, Server, ServerHandle};
use squorum_store::Store;

use crate::handler::AdminHandler;
use crate::state::AdminState;

/// The port's clients are few and ask seldom. A client that hangs makes room for others, and does not
/// keep the process from ending.
const LIMITS: Limits = Limits {
    connections_max: 64,
    // A health check is never rejected for its address, and does not wait long for a slot.
    connections_per_address_max: None,
    eviction_grace: Duration::from_millis(100),
    body_bytes_max: 1 << 20,
    discarded_bytes_max: 1 << 20,
    request_bytes_max: 16 << 20,
    response_bytes_max: 256 << 20,
    // Between the usual polling intervals, so that a connection does not end just when its client asks
    // again.
    idle_timeout: Duration::from_secs(20),
    head_timeout: Duration::from_secs(20),
    body_timeout: Duration::from_secs(20),
    body_bytes_per_second_min: 64 << 10,
    write_timeout: Duration::from_secs(20),
    connection_time_max: Some(Duration::from_secs(70)),
    shutdown_grace: Duration::from_secs(5),
};

/// The port, taken and not served yet.
#[derive(Debug)]
pub struct AdminPort(Server);

impl AdminPort {
    /// Maximum number of connections, unless the open-file limit requires a lower one.
    pub const CONNECTIONS_MAX: usize = LIMITS.connections_max;

    pub async fn bind(ingress: Ingress, connections_max: usize) -> Result<AdminPort, BindError> {
        let limits = Limits {
            connections_max,
            ..LIMITS
        };
        Server::bind(ingress, limits).await.map(AdminPort)
    }

    pub fn handle(&self) -> ServerHandle {
        self.0.handle()
    }

    pub fn local_address(&self) -> SocketAddr {
        self.0.handle().local_address()
    }

    /// Serves until `end` is ready.
    pub async fn serve<S: Store>(self, state: AdminState<S>, end: impl Future<Output = ()>) {
        let handler = AdminHandler::new(state, self.local_address().ip().is_loopback());
        self.0.run(Arc::new(handler), end).await;
    }
}
