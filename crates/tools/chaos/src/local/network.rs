//! The state of the simulated network, and the socket code that the proxies share.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

pub(super) const CHUNK_BYTES: usize = 16 << 10;
const CONNECTIONS_MAX: usize = 4096;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const ACCEPT_RETRY_PAUSE: Duration = Duration::from_millis(50);
/// The share of a lossy node's packets that are lost, and the time after which TCP sends one again.
const LOSS: f64 = 0.3;
const RETRANSMISSION_TIMEOUT: Duration = Duration::from_millis(200);

/// The faults that the proxies apply. The default is a healthy network.
#[derive(Clone, Debug, Default)]
pub(super) struct Conditions {
    /// The pairs of nodes whose first node cannot use its connections to the second.
    pub(super) cut_links: Vec<(usize, usize)>,
    /// The one-way delay between nodes.
    pub(super) delay: Duration,
    /// The only node whose links are delayed, or `None` if all links are.
    pub(super) slow_node: Option<usize>,
    pub(super) lossy_node: Option<usize>,
    pub(super) loses_responses: bool,
    pub(super) paused_node: Option<usize>,
}

impl Conditions {
    /// Returns the conditions in which the links between `node` and `others` are cut both ways.
    pub(super) fn with_cut(node: usize, others: impl IntoIterator<Item = usize>) -> Conditions {
        let others = others.into_iter().filter(|other| *other != node);
        Conditions {
            cut_links: others.flat_map(|it| [(node, it), (it, node)]).collect(),
            ..Conditions::default()
        }
    }

    pub(super) fn is_cut(&self, from: usize, to: usize) -> bool {
        self.cut_links.contains(&(from, to))
    }

    /// Returns the time that the next packet needs from one end of a link to the other.
    pub(super) fn transit_time(&self, from: usize, to: usize) -> Duration {
        let is_end = |node| node == from || node == to;
        if self.lossy_node.is_some_and(is_end) && rand::random_bool(LOSS) {
            // The timeout doubles if the retransmission is lost too.
            return RETRANSMISSION_TIMEOUT * if rand::random_bool(LOSS) { 3 } else { 1 };
        }
        match self.slow_node.is_none_or(is_end) {
            true => self.delay,
            false => Duration::ZERO,
        }
    }
}

/// A loopback port that stays reserved while its node is down. The socket is bound but does not
/// listen, so the node can bind the port too, and the kernel does not assign it to another socket.
#[derive(Debug)]
pub(super) struct Port {
    pub(super) address: SocketAddr,
    _socket: TcpSocket,
}

impl Port {
    pub(super) fn reserve() -> io::Result<Port> {
        let socket = TcpSocket::new_v4()?;
        socket.set_reuseaddr(true)?;
        socket.bind((Ipv4Addr::LOCALHOST, 0).into())?;
        Ok(Port {
            address: socket.local_addr()?,
            _socket: socket,
        })
    }
}

pub(super) async fn connect(address: SocketAddr) -> io::Result<TcpStream> {
    let stream = timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await??;
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// Listens on a new loopback port and handles each connection in a task of its own. An error only
/// closes that connection.
pub(super) async fn serve<F>(
    handle: impl Fn(TcpStream) -> F + Send + 'static,
) -> io::Result<SocketAddr>
where
    F: Future<Output = io::Result<()>> + Send + 'static,
{
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let address = listener.local_addr()?;
    let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    tokio::spawn(async move {
        while let Ok(permit) = Arc::clone(&permits).acquire_owned().await {
            let Ok((stream, _)) = listener.accept().await else {
                sleep(ACCEPT_RETRY_PAUSE).await;
                continue;
            };
            _ = stream.set_nodelay(true);
            let connection = handle(stream);
            tokio::spawn(async move {
                _ = connection.await;
                drop(permit);
            });
        }
    });
    Ok(address)
}
