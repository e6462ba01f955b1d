use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use squorum_types::accept::is_connection_error;
use tokio::net::{TcpListener, TcpSocket, TcpStream};

use super::ingress::Listener;

/// Delay before retrying after `accept` fails, for example because the process has run out of file
/// descriptors.
const ACCEPT_RETRY: Duration = Duration::from_millis(50);
/// Maximum number of connections waiting to be accepted. Linux caps this value at
/// `net.core.somaxconn`.
const BACKLOG: u32 = 65_535;

/// Creates a TCP listener on `address`. It uses a large backlog, because all of a failed node's
/// clients may reconnect at the same time.
pub fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = match address {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => TcpSocket::new_v6()?,
    };
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// An error that occurred while binding a server's listeners.
#[derive(Debug, thiserror::Error)]
pub enum BindError {
    #[error("cannot listen on {address}")]
    Address {
        address: SocketAddr,
        source: io::Error,
    },
    #[error("no listen address is configured")]
    NoListeners,
}

/// The sockets of all listeners, which are polled in round-robin order.
#[derive(Debug)]
pub(crate) struct Sockets(Vec<(TcpListener, Arc<Listener>)>);

/// A newly accepted connection.
#[derive(Debug)]
pub(crate) struct Accepted {
    pub(crate) stream: TcpStream,
    pub(crate) client: SocketAddr,
    pub(crate) listener: Arc<Listener>,
}

impl Sockets {
    /// Binds all listeners, and fails if the list is empty. Incoming connections wait in the
    /// listen backlog until they are [accepted](Self::accept).
    pub(crate) fn bind(listeners: &[Listener]) -> Result<Sockets, BindError> {
        if listeners.is_empty() {
            return Err(BindError::NoListeners);
        }
        let mut sockets = Vec::with_capacity(listeners.len());
        for listener in listeners {
            let address = listener.address;
            let failed = |source| BindError::Address { address, source };
            let socket = listen(address).map_err(failed)?;
            // Read the address back, because the kernel assigns a port if port 0 was requested.
            let address = socket.local_addr().map_err(failed)?;
            let listener = Listener {
                address,
                ..listener.clone()
            };
            sockets.push((socket, Arc::new(listener)));
        }
        Ok(Sockets(sockets))
    }

    pub(crate) fn addresses(&self) -> impl Iterator<Item = SocketAddr> {
        self.0.iter().map(|(_, listener)| listener.address)
    }

    pub(crate) async fn accept(&mut self) -> Accepted {
        loop {
            match std::future::poll_fn(|cx| self.poll_accept(cx)).await {
                Ok(accepted) => return accepted,
                Err(error) if is_connection_error(&error) => {}
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection");
                    tokio::time::sleep(ACCEPT_RETRY).await;
                }
            }
        }
    }

    fn poll_accept(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Accepted>> {
        let mut sockets = self.0.iter().enumerate();
        let ready = sockets.find_map(|(index, (socket, _))| match socket.poll_accept(cx) {
            Poll::Ready(accepted) => Some((index, accepted)),
            Poll::Pending => None,
        });
        let Some((index, accepted)) = ready else {
            return Poll::Pending;
        };
        let listener = Arc::clone(&self.0[index].1);
        // Rotate the sockets so that a busy listener cannot starve the others.
        self.0.rotate_left(index + 1);
        Poll::Ready(accepted.map(|(stream, client)| Accepted {
            stream,
            client,
            listener,
        }))
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[tokio::test]
    async fn listeners_are_polled_round_robin() {
        let listener = || SocketAddr::from(([127, 0, 0, 1], 0)).into();
        let mut sockets = Sockets::bind(&[listener(), listener()]).unwrap();
        let addresses: Vec<_> = sockets.addresses().collect();
        let mut clients = Vec::new();
        for index in [1, 0, 0, 0] {
            clients.push(TcpStream::connect(addresses[index]).await.unwrap());
        }
        let mut accepted_on = Vec::new();
        for _ in &clients {
            accepted_on.push(sockets.accept().await.listener.address);
        }
        assert_ne!(accepted_on.last(), addresses.get(1));
    }
}
