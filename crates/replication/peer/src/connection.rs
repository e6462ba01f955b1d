use std::fmt;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use http::{Request, Response};
use squorum_types::NodeId;
use tokio::time::Instant;
use tonic::body::Body;
use tower::Service;

use crate::error::ConnectError;
use crate::handshake::Handshake;
use crate::link::Link;
use crate::peers::Identity;
use crate::response_body::ResponseBody;
use crate::response_headers;

/// A connection to a peer for one class of traffic (see [`Lane`](crate::Lane)). It can be passed to
/// a generated tonic client.
///
/// The connection is established on first use and again after each failure. Cloning is cheap, and
/// clones share the underlying connection.
#[derive(Clone)]
pub struct Connection {
    link: Arc<Link>,
    identity: Arc<Identity>,
    target: Option<NodeId>,
    /// Whether to accept responses from any process that has the target's node ID, even if it has
    /// not been admitted.
    to_any_incarnation: bool,
}

impl Connection {
    pub(crate) fn new(
        link: Arc<Link>,
        identity: Arc<Identity>,
        target: Option<NodeId>,
    ) -> Connection {
        Connection {
            link,
            identity,
            target,
            to_any_incarnation: false,
        }
    }

    /// Returns a connection that accepts responses from any incarnation of the member. Identity
    /// checks use this to contact incarnations that have not been admitted.
    #[must_use]
    pub fn to_any_incarnation(self) -> Connection {
        let to_any_incarnation = true;
        Connection {
            to_any_incarnation,
            ..self
        }
    }

    /// Returns a number that identifies the current underlying connection. Pass it to
    /// [`failed`](Self::failed) to report a failure of that connection.
    pub fn generation(&self) -> u64 {
        self.link.generation()
    }

    /// Reports that the underlying connection identified by `generation` has failed.
    /// It will not be used for new requests.
    pub fn failed(&self, generation: u64) {
        self.link.failed(generation);
    }

    /// See [`Peers::wire`](crate::Peers::wire).
    pub fn wire(&self) -> Duration {
        self.link.wire.get(Instant::now().into_std())
    }

    fn handshake(&self) -> Handshake {
        self.identity.handshake(self.target)
    }
}

impl fmt::Debug for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Connection")
            .field("target", &self.target)
            .field("link", &self.link)
            .finish_non_exhaustive()
    }
}

impl Service<Request<Body>> for Connection {
    type Response = Response<ResponseBody>;
    type Error = ConnectError;
    type Future = BoxFuture<'static, Result<Self::Response, ConnectError>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), ConnectError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        self.handshake().insert_into(request.headers_mut());
        *request.uri_mut() = self.link.absolute(std::mem::take(request.uri_mut()));
        let response = Arc::clone(&self.link).send(request);
        let Some(target) = self.target.filter(|_| !self.to_any_incarnation) else {
            return response.boxed();
        };
        let identity = Arc::clone(&self.identity);
        let verified = async move {
            let response = response.await?;
            if identity.accepts(target, response_headers::incarnation(response.headers())) {
                Ok(response)
            } else {
                Err(ConnectError::UnadmittedIncarnation)
            }
        };
        verified.boxed()
    }
}
