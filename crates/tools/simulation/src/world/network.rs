//! Implements the network interfaces of `squorum-peer` on the simulated network.

use std::io;

use futures::FutureExt;
use futures::future::BoxFuture;
use futures::stream::{self, Stream};
use squorum_peer::{BoxedIo, Dialer};
use turmoil::net::{TcpListener, TcpStream};

use super::traffic::CountedStream;

/// The port on which every node listens for peer connections.
pub const PEER_PORT: u16 = 9326;

/// A dialer that connects to other simulated hosts.
#[derive(Clone, Copy, Debug, Default)]
pub struct SimDialer {
    /// Whether a connection takes two round trips, as it does with TLS.
    pub has_handshake: bool,
}

impl Dialer for SimDialer {
    fn dial(&self, address: &str) -> BoxFuture<'static, io::Result<BoxedIo>> {
        let address = address.to_owned();
        // The simulated network opens a connection in half a round trip.
        let extra_connections = if self.has_handshake { 3 } else { 0 };
        async move {
            for _ in 0..extra_connections {
                TcpStream::connect(address.as_str()).await?;
            }
            let stream = TcpStream::connect(address).await?;
            Ok(Box::new(CountedStream(stream)) as BoxedIo)
        }
        .boxed()
    }
}

/// Listens on the peer port and returns the stream of incoming connections.
pub async fn listen() -> io::Result<impl Stream<Item = io::Result<BoxedIo>> + Send> {
    let listener = TcpListener::bind(("0.0.0.0", PEER_PORT)).await?;
    Ok(stream::unfold(listener, async |listener| {
        let accepted = listener.accept().await;
        let io = accepted.map(|(stream, _)| Box::new(CountedStream(stream)) as BoxedIo);
        Some((io, listener))
    }))
}

/// Returns the peer address of a host.
pub fn address_of(host: &str) -> String {
    format!("{host}:{PEER_PORT}")
}
