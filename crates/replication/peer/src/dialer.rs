use std::io;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

/// A byte stream between two nodes.
pub trait Io: AsyncRead + AsyncWrite + Send + Unpin + 'static {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin + 'static> Io for T {}

pub type BoxedIo = Box<dyn Io>;

/// Opens byte streams to peer addresses. Nodes use [`TcpDialer`], and simulations provide their own
/// implementation.
pub trait Dialer: Send + Sync + 'static {
    /// Connects to `address`, which has the form `host:port`. The caller is responsible for
    /// applying a timeout.
    fn dial(&self, address: &str) -> BoxFuture<'static, io::Result<BoxedIo>>;
}

/// A [`Dialer`] that opens TCP connections. Host names are resolved on every attempt, because a
/// container may get a new IP address when it restarts.
#[derive(Debug, Clone, Copy, Default)]
pub struct TcpDialer;

impl Dialer for TcpDialer {
    fn dial(&self, address: &str) -> BoxFuture<'static, io::Result<BoxedIo>> {
        let address = address.to_owned();
        async move {
            let stream = TcpStream::connect(address).await?;
            stream.set_nodelay(true)?;
            Ok(Box::new(stream) as BoxedIo)
        }
        .boxed()
    }
}

/// Applies a timeout to a connection attempt.
pub(crate) async fn dial(
    dialing: BoxFuture<'static, io::Result<BoxedIo>>,
    timeout: Duration,
) -> io::Result<BoxedIo> {
    tokio::time::timeout(timeout, dialing)
        .await
        .unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}
