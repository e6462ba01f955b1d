//! TLS for connections between nodes, with a plaintext fallback while TLS is being rolled out.
//!
//! A node with a secret or a certificate tries TLS first and falls back to plaintext, so both can be
//! installed one node at a time. While TLS is required, a node neither opens nor accepts plaintext
//! connections.

use std::collections::BTreeMap;
use std::fmt;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use futures::stream::{self, Stream};
use parking_lot::Mutex;
use squorum_tls::{ClusterSecretError, NodeIdentity};
use squorum_types::accept::is_connection_error;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};
use tokio_rustls::rustls::Error::{InvalidCertificate, InvalidMessage};
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::{self, CertificateError};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use crate::dialer::{BoxedIo, Dialer};
use crate::eviction::EvictionQueue;
use crate::plain_stream::PlainStream;

/// The first byte of a TLS handshake. An HTTP/2 connection never starts with this byte.
const TLS_HANDSHAKE_BYTE: u8 = 22;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(2);
/// Minimum time between two warnings about rejected connections, which anyone can provoke.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);
/// Default maximum number of concurrent TLS handshakes on incoming connections.
pub const HANDSHAKES_MAX: usize = 256;
/// Placeholder server name. Peers are verified by the node identity in their certificate, not by
/// the host name that was dialed.
const ANY_HOST: &str = "node.squorum";

/// This node's TLS configuration and state for connections to its peers. Cheap to clone.
#[derive(Clone)]
pub struct PeerTls(Arc<Shared>);

struct Shared {
    identity: NodeIdentity,
    is_required: AtomicBool,
    /// The result of the last TLS handshake with each address, which is `None` on success.
    // This lock is held only for a single lookup or insertion.
    handshake_results: Mutex<BTreeMap<String, Option<FailedHandshake>>>,
    warned_at: Mutex<Option<Instant>>,
}

/// A TLS handshake with a peer that did not succeed.
#[derive(Clone, Debug)]
pub struct FailedHandshake {
    pub reason: String,
    /// Whether this node connected without TLS instead.
    pub fell_back: bool,
}

impl PeerTls {
    pub fn new(identity: NodeIdentity) -> PeerTls {
        PeerTls(Arc::new(Shared {
            identity,
            is_required: AtomicBool::new(false),
            handshake_results: Mutex::default(),
            warned_at: Mutex::default(),
        }))
    }

    pub fn identity(&self) -> &NodeIdentity {
        &self.0.identity
    }

    /// Makes TLS mandatory. Existing plaintext connections are closed, and new ones are neither
    /// opened nor accepted.
    pub fn require(&self) {
        self.0.is_required.store(true, Ordering::Relaxed);
        let mut handshake_results = self.0.handshake_results.lock();
        handshake_results.retain(|_, failure| failure.as_ref().is_none_or(|it| !it.fell_back));
    }

    /// Allows plaintext again, for a node that has found that its cluster does not require TLS.
    pub fn allow_plaintext(&self) {
        self.0.is_required.store(false, Ordering::Relaxed);
    }

    pub fn is_required(&self) -> bool {
        self.0.is_required.load(Ordering::Relaxed)
    }

    /// Returns `true` if the last connection to `address` used TLS.
    pub fn last_connection_used_tls(&self, address: &str) -> bool {
        self.0
            .handshake_results
            .lock()
            .get(address)
            .is_some_and(Option::is_none)
    }

    /// Returns each address whose last TLS handshake failed.
    pub fn failed_handshakes(&self) -> Vec<(String, FailedHandshake)> {
        let handshake_results = self.0.handshake_results.lock();
        let all = handshake_results.iter();
        all.filter_map(|(address, reason)| Some((address.clone(), reason.clone()?)))
            .collect()
    }

    async fn connect(&self, address: &str) -> io::Result<BoxedIo> {
        match self.connect_tls(address).await {
            Ok(stream) => {
                self.0
                    .handshake_results
                    .lock()
                    .insert(address.to_owned(), None);
                Ok(stream)
            }
            Err(Failure::Connect(error)) => {
                self.0.handshake_results.lock().remove(address);
                Err(error)
            }
            Err(Failure::Handshake(error)) => self.fall_back(address, error).await,
        }
    }

    /// Connects without TLS after a failed handshake, if that is allowed.
    async fn fall_back(&self, address: &str, error: io::Error) -> io::Result<BoxedIo> {
        let cause = tls_error(&error);
        // Plaintext would hide a wrong secret, and the peer port would then never close.
        let has_other_secret = self.0.identity.is_derived()
            && matches!(cause, Some(InvalidCertificate(CertificateError::Other(other)))
                if other.0.is::<ClusterSecretError>());
        if !self.is_required() && !has_other_secret {
            let stream = PlainStream::new(dial(address).await?, self.clone())?;
            if self.record_failure(address, error.to_string(), true) {
                tracing::info!(address, %error, "connected to a peer without TLS");
            }
            return Ok(Box::new(stream));
        }
        let problem = match cause {
            Some(_) if has_other_secret => "has a different cluster secret".to_owned(),
            Some(InvalidMessage(_)) => "has no cluster secret or certificate".to_owned(),
            Some(error) => format!("failed the TLS handshake ({error})"),
            // Any other error just means that the peer has stopped.
            None => return Err(error),
        };
        let reason = format!(
            "the peer {problem}; every node needs the same --cluster-secret-file, or a \
             certificate from the same CA"
        );
        if self.record_failure(address, reason.clone(), false) {
            tracing::warn!(
                address,
                reason,
                "could not establish a TLS connection to a peer"
            );
        }
        Err(io::Error::other(reason))
    }

    /// Records a failed handshake with `address`. Returns `true` unless the previous handshake
    /// failed with the same consequence.
    fn record_failure(&self, address: &str, reason: String, fell_back: bool) -> bool {
        let mut handshake_results = self.0.handshake_results.lock();
        let failure = FailedHandshake { reason, fell_back };
        let last = handshake_results.insert(address.to_owned(), Some(failure));
        last.flatten().is_none_or(|it| it.fell_back != fell_back)
    }

    /// Logs a rejected connection, as a warning if a misconfigured node may have opened it.
    fn log_rejection(&self, address: SocketAddr, error: &io::Error) {
        let is_refusal = tls_error(error).is_some() || error.kind() == ErrorKind::PermissionDenied;
        let mut warned_at = self.0.warned_at.lock();
        if is_refusal && warned_at.is_none_or(|then| then.elapsed() >= WARNING_INTERVAL) {
            *warned_at = Some(Instant::now());
            tracing::warn!(%address, %error, "rejected a connection to the peer port; if it came \
                from a node, that node lacks this cluster's secret or a certificate from its CA");
        } else {
            tracing::debug!(%address, %error, "rejected a connection to the peer port");
        }
    }

    async fn connect_tls(&self, address: &str) -> Result<BoxedIo, Failure> {
        let stream = dial(address).await.map_err(Failure::Connect)?;
        let connector = TlsConnector::from(self.0.identity.client());
        let name = ServerName::try_from(ANY_HOST).map_err(io::Error::other);
        let connected = connector
            .connect(name.map_err(Failure::Handshake)?, stream)
            .await;
        Ok(Box::new(connected.map_err(Failure::Handshake)?))
    }

    async fn accept(self, stream: TcpStream) -> io::Result<BoxedIo> {
        let handshake = async {
            stream.set_nodelay(true)?;
            let mut first = [0];
            if stream.peek(&mut first).await? == 0 {
                return Err(ErrorKind::UnexpectedEof.into());
            }
            if first != [TLS_HANDSHAKE_BYTE] {
                return Ok(Box::new(PlainStream::new(stream, self.clone())?) as BoxedIo);
            }
            let acceptor = TlsAcceptor::from(self.0.identity.server());
            Ok(Box::new(acceptor.accept(stream).await?) as BoxedIo)
        };
        timeout(HANDSHAKE_TIMEOUT, handshake).await?
    }
}

enum Failure {
    /// The TCP connection could not be established.
    Connect(io::Error),
    /// The TCP connection was established, but the TLS handshake failed.
    Handshake(io::Error),
}

fn tls_error(error: &io::Error) -> Option<&rustls::Error> {
    error.get_ref()?.downcast_ref()
}

async fn dial(address: &str) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

impl Dialer for PeerTls {
    fn dial(&self, address: &str) -> BoxFuture<'static, io::Result<BoxedIo>> {
        let (tls, address) = (self.clone(), address.to_owned());
        async move { tls.connect(&address).await }.boxed()
    }
}

/// Returns a stream of the connections that `listener` accepts, after their TLS handshakes have
/// completed.
///
/// At most `handshakes_max` handshakes run concurrently. When the limit is reached, the oldest
/// handshake is aborted so that a new connection can be accepted.
pub fn accept_tls(
    listener: TcpListener,
    tls: PeerTls,
    handshakes_max: usize,
) -> impl Stream<Item = io::Result<BoxedIo>> + Send {
    let acceptor = Acceptor {
        listener,
        tls,
        handshakes: JoinSet::new(),
        handshakes_max,
        eviction: EvictionQueue::new(handshakes_max),
    };
    stream::unfold(acceptor, async |mut acceptor| {
        Some((acceptor.next().await, acceptor))
    })
}

struct Acceptor {
    listener: TcpListener,
    tls: PeerTls,
    handshakes: JoinSet<Option<BoxedIo>>,
    handshakes_max: usize,
    eviction: EvictionQueue,
}

impl Acceptor {
    async fn next(&mut self) -> io::Result<BoxedIo> {
        loop {
            let is_full = self.handshakes.len() >= self.handshakes_max;
            tokio::select! {
                biased;
                Some(opened) = self.handshakes.join_next() => {
                    if let Ok(Some(stream)) = opened {
                        return Ok(stream);
                    }
                }
                () = self.eviction.evict_oldest(), if is_full => {}
                accepted = self.listener.accept(), if !is_full => match accepted {
                    Ok((stream, address)) => self.start_handshake(stream, address),
                    Err(error) if is_connection_error(&error) => {}
                    Err(error) => return Err(error),
                },
            }
        }
    }

    fn start_handshake(&mut self, stream: TcpStream, address: SocketAddr) {
        let tls = self.tls.clone();
        let handshake = self.tls.clone().accept(stream).map(move |opened| {
            let logged = opened.inspect_err(|error| tls.log_rejection(address, error));
            logged.ok()
        });
        let task = self.handshakes.spawn(handshake);
        self.eviction.push(task, Arc::default());
    }
}

impl fmt::Debug for PeerTls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PeerTls")
            .field("is_required", &self.is_required())
            .finish_non_exhaustive()
    }
}
