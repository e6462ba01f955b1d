//! Binds and serves the admin port.
//!
//! The port opens before the node has finished starting. This lets the node pass liveness checks
//! and report its progress while it is still waiting for its seed nodes.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use squorum_http::{BindError, Ingress, Limits, Server, ServerHandle};

use crate::handler::AdminHandler;
use crate::state::AdminState;

/// Connection limits for the admin port, which has a low request rate. A stalled
/// client is disconnected when another client needs its connection slot, and it cannot block
/// shutdown.
const LIMITS: Limits = Limits {
    // A browser opens up to six connections for the console.
    connections_max: 512,
    // Disable the per-address limit and use a short eviction grace period, so that health checks
    // can always get a connection.
    connections_per_address_max: None,
    eviction_grace: Duration::from_millis(100),
    // The largest request sends a message through `POST /aws`.
    body_bytes_max: squorum_aws::LIMITS.body_bytes_max,
    discarded_bytes_max: 1 << 20,
    request_bytes_max: 32 << 20,
    response_bytes_max: 256 << 20,
    // The idle timeout should not be equal to a common polling interval. If it matched a client's
    // interval, we might close the connection just as the client sends its next request.
    idle_timeout: Duration::from_secs(20),
    head_timeout: Duration::from_secs(20),
    body_timeout: Duration::from_secs(20),
    body_bytes_per_second_min: 64 << 10,
    write_timeout: Duration::from_secs(20),
    // A request that is in progress after this time still has `write_timeout` and `shutdown_grace`
    // to complete, which is enough for a long poll of 20 seconds through `POST /aws`.
    connection_time_max: Some(Duration::from_secs(70)),
    shutdown_grace: Duration::from_secs(5),
};

/// An admin port that is bound but not yet serving requests.
#[derive(Debug)]
pub struct AdminPort(Server);

impl AdminPort {
    /// Default maximum number of connections. A lower value is used if the limit on open files does
    /// not allow this many.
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

    /// Serves requests, and collects the data that they need, until the `shutdown` future completes.
    #[inline(never)]
    pub fn serve(
        self,
        state: AdminState,
        shutdown: BoxFuture<'static, ()>,
    ) -> BoxFuture<'static, ()> {
        Box::pin(self.serve_until(state, shutdown))
    }

    async fn serve_until(self, state: AdminState, shutdown: BoxFuture<'static, ()>) {
        let monitor = Box::pin(state.clone().monitor());
        let handler = AdminHandler::new(state);
        tokio::select! {
            () = self.0.run(Arc::new(handler), shutdown) => {}
            () = monitor => {}
        }
    }
}
