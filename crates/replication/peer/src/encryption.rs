//! TLS between nodes, beside plain connections for as long as some node needs those.
//!
//! Who dials tries TLS first, so that nodes can get their certificates one by one. Once the cluster has noted that every
//! member reaches every other by TLS, no plain connection is made or taken any more.

use std::collections::BTreeMap;
use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use futures::stream::{self, Stream};
use parking_lot::Mutex;
use squorum_tls::NodeIdentity;
use squorum_types::accept::is_of_one_connection;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use crate::dialer::{BoxedIo, Dialer};
use crate::plain_stream::PlainStream;
use crate::strangers::Strangers;

/// TLS begins with a record of this type, which begins no connection of HTTP/2.
const HANDSHAKE: u8 = 22;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(2);
/// Default maximum number of concurrent handshakes of incoming connections.
pub const HANDSHAKES_MAX: usize = 256;
/// Verified is what a certificate says of its node, not the host that was dialled.
const ANY_HOST: &str = "node.squorum";

/// How this node encrypts what it says to others. Cheap to clone.
#[derive(Clone)]
pub struct Encryption(Arc<Shared>);

struct Shared {
    identity: NodeIdentity,
    is_required: AtomicBool,
    /// What became of the last dial to each address: nothing, or why it is not encrypted.
    // Held for a lookup or an insertion.
    dialled: Mutex<BTreeMap<String, Option<String>>>,
}

impl Encryption {
    pub fn new(identity: NodeIdentity) -> Encryption {
        Encryption(Arc::new(Shared {
            identity,
            is_required: AtomicBool::new(false),
            dialled: Mutex::default(),
        }))
    }

    pub fn identity(&self) -> &NodeIdentity {
        &self.0.identity
    }

    /// Ends all plain connections, and from now on makes and takes none.
    pub fn require(&self) {
        self.0.is_required.store(true, Ordering::Relaxed);
        self.0.dialled.lock().retain(|_, reason| reason.is_none());
    }

    pub fn is_required(&self) -> bool {
        self.0.is_required.load(Ordering::Relaxed)
    }

    /// Whether the last connection to an address was encrypted.
    pub fn has_reached(&self, address: &str) -> bool {
        self.0
            .dialled
            .lock()
            .get(address)
            .is_some_and(Option::is_none)
    }

    /// Addresses whose last handshake failed, and why.
    pub fn failed_handshakes(&self) -> Vec<(String, String)> {
        let dialled = self.0.dialled.lock();
        let all = dialled.iter();
        all.filter_map(|(address, reason)| Some((address.clone(), reason.clone()?)))
            .collect()
    }

    async fn connect(&self, address: &str) -> io::Result<BoxedIo> {
        match self.encrypt(address).await {
            Ok(stream) => {
                self.0.dialled.lock().insert(address.to_owned(), None);
                Ok(stream)
            }
            Err(Failure::Unreached(error)) => {
                self.0.dialled.lock().remove(address);
                Err(error)
            }
            Err(Failure::Handshake(error)) if self.is_required() => {
                // Other errors are those of a node that has just ended.
                if error.kind() == io::ErrorKind::InvalidData && self.note(address, &error) {
                    tracing::warn!(address, %error, "cannot speak TLS to a node");
                }
                Err(error)
            }
            Err(Failure::Handshake(error)) => {
                let stream = PlainStream::new(dial(address).await?, self.clone())?;
                if self.note(address, &error) {
                    tracing::info!(address, %error, "speaks to a node without TLS");
                }
                Ok(Box::new(stream))
            }
        }
    }

    /// Notes a failed handshake. Returns whether it is the first one in a row.
    fn note(&self, address: &str, error: &io::Error) -> bool {
        let mut dialled = self.0.dialled.lock();
        let last = dialled.insert(address.to_owned(), Some(error.to_string()));
        last.flatten().is_none()
    }

    async fn encrypt(&self, address: &str) -> Result<BoxedIo, Failure> {
        let stream = dial(address).await.map_err(Failure::Unreached)?;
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
            stream.peek(&mut first).await?;
            if first != [HANDSHAKE] {
                return Ok(Box::new(PlainStream::new(stream, self.clone())?) as BoxedIo);
            }
            let acceptor = TlsAcceptor::from(self.0.identity.server());
            Ok(Box::new(acceptor.accept(stream).await?) as BoxedIo)
        };
        timeout(HANDSHAKE_TIMEOUT, handshake).await?
    }
}

enum Failure {
    /// Nobody is there.
    Unreached(io::Error),
    /// Somebody is, and speaks no TLS that counts here.
    Handshake(io::Error),
}

async fn dial(address: &str) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

impl Dialer for Encryption {
    fn dial(&self, address: &str) -> BoxFuture<'static, io::Result<BoxedIo>> {
        let (encryption, address) = (self.clone(), address.to_owned());
        async move { encryption.connect(&address).await }.boxed()
    }
}

/// The connections that a listener accepts, after their handshakes, of which at most `handshakes_max`
/// run at a time. At that limit, the oldest handshake is abandoned in favour of the next connection.
pub fn accept_encrypted(
    listener: TcpListener,
    encryption: Encryption,
    handshakes_max: usize,
) -> impl Stream<Item = io::Result<BoxedIo>> + Send {
    let acceptor = Acceptor {
        listener,
        encryption,
        handshakes: JoinSet::new(),
        handshakes_max,
        strangers: Strangers::new(handshakes_max),
    };
    stream::unfold(acceptor, async |mut acceptor| {
        Some((acceptor.next().await, acceptor))
    })
}

struct Acceptor {
    listener: TcpListener,
    encryption: Encryption,
    handshakes: JoinSet<Option<BoxedIo>>,
    handshakes_max: usize,
    strangers: Strangers,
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
                () = self.strangers.evict_oldest(), if is_full => {}
                accepted = self.listener.accept(), if !is_full => match accepted {
                    Ok((stream, address)) => self.begin(stream, address),
                    Err(error) if is_of_one_connection(&error) => {}
                    Err(error) => return Err(error),
                },
            }
        }
    }

    fn begin(&mut self, stream: TcpStream, address: SocketAddr) {
        let handshake = self.encryption.clone().accept(stream).map(move |opened| {
            let log = |error: &io::Error| {
                tracing::debug!(%address, %error, "rejected a connection to the peer port");
            };
            opened.inspect_err(log).ok()
        });
        let task = self.handshakes.spawn(handshake);
        self.strangers.push(task, Arc::default());
    }
}

impl fmt::Debug for Encryption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Encryption")
            .field("is_required", &self.is_required())
            .finish_non_exhaustive()
    }
}
