//! Opens connections, keeps them for reuse, and remembers which nodes have failed.

use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use squorum_aws_client::http_client::{Connection, ExchangeError};
use squorum_tls::{ClientConfig, client_config};
use tokio::net::lookup_host;
use tokio::time::{Instant, timeout};

use super::CallError;
use crate::Address;

const IDLE_CONNECTIONS_MAX: usize = 64;

/// The destination of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Node {
    pub(super) endpoint: Address,
    /// One of the endpoint's addresses, or `None` for whichever accepts a connection first.
    pub(super) socket: Option<SocketAddr>,
}

#[derive(Debug)]
pub(super) struct Pool {
    tls: Option<Arc<ClientConfig>>,
    /// Maximum time to resolve a name or to open a connection.
    timeout: Duration,
    idle: Mutex<Vec<(Node, Connection)>>,
    failed_at: Mutex<HashMap<Option<SocketAddr>, Instant>>,
}

impl Pool {
    /// Loads the CA certificates if one of the endpoints needs them.
    pub(super) fn new<'a>(
        endpoints: impl IntoIterator<Item = &'a Address>,
        ca: Option<&Path>,
        timeout: Duration,
    ) -> Result<Pool, CallError> {
        let needs_tls = endpoints.into_iter().any(|it| it.is_encrypted);
        let tls = needs_tls.then(|| client_config(ca)).transpose();
        let invalid = |error| CallError::Setup(format!("cannot load the CA certificates: {error}"));
        Ok(Pool {
            tls: tls.map_err(invalid)?,
            timeout,
            idle: Mutex::default(),
            failed_at: Mutex::default(),
        })
    }

    pub(super) async fn open(&self, node: &Node) -> Result<Connection, CallError> {
        let opened = Connection::open(&node.endpoint, node.socket, self.tls.clone());
        let opened = timeout(self.timeout, Box::pin(opened)).await;
        let timed_out = |_| Err(ExchangeError::Connect(io::ErrorKind::TimedOut.into()));
        (opened.unwrap_or_else(timed_out))
            .map_err(|error| CallError::Exchange(node.endpoint.clone(), error))
    }

    /// Returns the most recently used idle connection to a node that `is_wanted` accepts.
    pub(super) fn take(&self, is_wanted: impl Fn(&Node) -> bool) -> Option<(Node, Connection)> {
        let mut idle = self.idle.lock();
        idle.retain(|(_, connection)| connection.is_reusable());
        let index = idle.iter().rposition(|(node, _)| is_wanted(node))?;
        Some(idle.remove(index))
    }

    pub(super) fn put(&self, node: &Node, connection: Connection) {
        let mut idle = self.idle.lock();
        if idle.len() < IDLE_CONNECTIONS_MAX {
            idle.push((node.clone(), connection));
        }
    }

    /// Closes the idle connections to a node, and makes it the last choice for new ones.
    pub(super) fn avoid(&self, node: &Node) {
        self.failed_at.lock().insert(node.socket, Instant::now());
        self.idle.lock().retain(|(to, _)| to.socket != node.socket);
    }

    /// Resolves the endpoints. Returns the nodes in the order in which to try them, and a
    /// description of each name that could not be resolved.
    pub(super) async fn nodes(&self, endpoints: &[Address]) -> (Vec<Node>, Vec<String>) {
        let resolved = join_all(endpoints.iter().map(|it| self.resolve(it))).await;
        let (mut nodes, mut failures) = (Vec::new(), Vec::new());
        for (endpoint, found) in endpoints.iter().zip(resolved) {
            match found {
                Ok(found) => nodes.extend(found),
                Err(error) => {
                    failures.push(format!("{endpoint}: cannot resolve the name: {error}"))
                }
            }
        }
        let mut failed_at = self.failed_at.lock();
        failed_at.retain(|socket, _| nodes.iter().any(|it| it.socket == *socket));
        nodes.sort_by_key(|node| failed_at.get(&node.socket).copied());
        (nodes, failures)
    }

    async fn resolve(&self, endpoint: &Address) -> io::Result<Vec<Node>> {
        let sockets =
            timeout(self.timeout, lookup_host((endpoint.name(), endpoint.port))).await??;
        let node = |socket| Node {
            endpoint: endpoint.clone(),
            socket: Some(socket),
        };
        Ok(sockets.map(node).collect())
    }
}
