use std::convert::Infallible;
use std::fmt;
use std::sync::Arc;

use http::{Request, Response};
use tonic::body::Body;
use tonic::server::NamedService;
use tonic::service::Routes;
use tower::Service;

/// Default maximum number of connections from peers.
pub const CONNECTIONS_MAX: usize = 1024;

/// The gRPC services on the peer port, and the callers that may use each one.
#[derive(Clone, Default)]
pub struct Services {
    routes: Routes,
    for_anyone: Arc<Vec<&'static str>>,
    for_any_incarnation: Arc<Vec<&'static str>>,
    connections_max: Option<usize>,
}

impl Services {
    pub fn new() -> Services {
        Services::default()
    }

    /// Sets the maximum number of open connections. When the limit is reached, the server closes
    /// the oldest connection that no member has used.
    #[must_use]
    pub fn with_connections_max(mut self, count: usize) -> Services {
        self.connections_max = Some(count);
        self
    }

    pub(crate) fn connections_max(&self) -> usize {
        self.connections_max.unwrap_or(CONNECTIONS_MAX)
    }

    /// Adds a service that only members of the same cluster may call. Callers must also address
    /// their requests to this node's ID.
    #[must_use]
    pub fn for_members<S>(mut self, service: S) -> Services
    where
        S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>,
        S: NamedService + Clone + Send + Sync + 'static,
        S::Future: Send + 'static,
    {
        self.routes = self.routes.add_service(service);
        self
    }

    /// Adds a service that is open to non-members. Callers must still use the same protocol
    /// version.
    #[must_use]
    pub fn for_anyone<S>(mut self, service: S) -> Services
    where
        S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>,
        S: NamedService + Clone + Send + Sync + 'static,
        S::Future: Send + 'static,
    {
        Arc::make_mut(&mut self.for_anyone).push(S::NAME);
        self.for_members(service)
    }

    /// Adds a service that members may call before their incarnation has been admitted.
    #[must_use]
    pub fn for_any_incarnation<S>(mut self, service: S) -> Services
    where
        S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>,
        S: NamedService + Clone + Send + Sync + 'static,
        S::Future: Send + 'static,
    {
        Arc::make_mut(&mut self.for_any_incarnation).push(S::NAME);
        self.for_members(service)
    }

    /// Returns `true` if `path` belongs to a service that is open to non-members.
    pub(crate) fn is_for_anyone(&self, path: &str) -> bool {
        service_of(path).is_some_and(|name| self.for_anyone.contains(&name))
    }

    /// Returns `true` if `path` belongs to a service that accepts any incarnation of a member.
    pub(crate) fn is_for_any_incarnation(&self, path: &str) -> bool {
        service_of(path).is_some_and(|name| self.for_any_incarnation.contains(&name))
    }

    pub(crate) fn routes(self) -> Routes {
        self.routes.prepare()
    }
}

fn service_of(path: &str) -> Option<&str> {
    path.trim_start_matches('/').split('/').next()
}

impl fmt::Debug for Services {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Services")
            .field("for_anyone", &self.for_anyone)
            .finish_non_exhaustive()
    }
}
