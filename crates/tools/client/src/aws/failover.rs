//! Chooses among the nodes behind several endpoints, and remembers which of them have failed.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use std::{future, io};

use futures::future::join_all;
use parking_lot::Mutex;
use squorum_outbound::{ClientSettings, HttpClient, ProxySettings, Route};
use squorum_tls::ClientConfig;
use tokio::net::lookup_host;
use tokio::time::{Instant, timeout};

use crate::Address;

/// Maximum time to resolve a name or to open a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// One address of an endpoint, with the connections to it.
#[derive(Debug)]
pub(super) struct Node {
    pub(super) endpoint: Address,
    /// `None` if a proxy resolves the endpoint.
    pub(super) socket: Option<SocketAddr>,
    pub(super) client: HttpClient,
    pub(super) failed_at: Mutex<Option<Instant>>,
}

#[derive(Debug)]
pub(super) struct Failover {
    /// The endpoints in order of preference.
    endpoints: Vec<Address>,
    tls: Option<Arc<ClientConfig>>,
    known: Mutex<Vec<Arc<Node>>>,
    /// The node that served the last request.
    pub(super) current: Mutex<Option<Arc<Node>>>,
}

impl Failover {
    pub(super) fn new(endpoints: Vec<Address>, tls: Option<Arc<ClientConfig>>) -> Failover {
        Failover {
            endpoints,
            tls,
            known: Mutex::default(),
            current: Mutex::default(),
        }
    }

    /// Resolves the endpoints. Returns the nodes in the order in which to try them, and a
    /// description of each name that could not be resolved.
    pub(super) async fn nodes(&self) -> (Vec<Arc<Node>>, Vec<String>) {
        let resolved = join_all(self.endpoints.iter().map(resolve)).await;
        let (mut known, mut nodes, mut failures) = (self.known.lock(), Vec::new(), Vec::new());
        for (endpoint, sockets) in self.endpoints.iter().zip(resolved) {
            let report =
                |error| failures.push(format!("{endpoint}: cannot resolve the name: {error}"));
            for socket in sockets.map_err(report).unwrap_or_default() {
                let same =
                    (known.iter()).find(|it| it.socket == socket && it.endpoint == *endpoint);
                nodes.push(same.map_or_else(|| self.new_node(endpoint, socket), Arc::clone));
            }
        }
        nodes.sort_by_cached_key(|node| *node.failed_at.lock());
        known.clone_from(&nodes);
        (nodes, failures)
    }

    fn new_node(&self, endpoint: &Address, socket: Option<SocketAddr>) -> Arc<Node> {
        let mut settings = ClientSettings {
            tls: self.tls.clone(),
            connect_timeout: CONNECT_TIMEOUT,
            ..ClientSettings::default()
        };
        if let Some(socket) = socket {
            let resolve = move |_, _| Box::pin(future::ready(Ok(vec![socket]))) as _;
            settings.route = Route::Resolved(Arc::new(resolve));
        }
        Arc::new(Node {
            endpoint: endpoint.clone(),
            socket,
            client: HttpClient::new(settings),
            failed_at: Mutex::default(),
        })
    }
}

async fn resolve(endpoint: &Address) -> io::Result<Vec<Option<SocketAddr>>> {
    if !ProxySettings::for_https().is_direct(endpoint) {
        return Ok(vec![None]);
    }
    let sockets = timeout(
        CONNECT_TIMEOUT,
        lookup_host((endpoint.name(), endpoint.port)),
    )
    .await??;
    Ok(sockets.map(Some).collect())
}
