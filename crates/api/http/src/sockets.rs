use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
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
    /// Clients of `localhost` would reach either this server or the other program, depending on the
    /// address that they try first.
    #[error(
        "cannot listen on localhost:{}, because another program uses {taken}; stop that \
         program, choose another port, or specify {free} to listen only on that address",
        taken.port()
    )]
    LocalhostShared { taken: SocketAddr, free: SocketAddr },
    #[error("no listen address is configured")]
    NoListeners,
}

fn bind_address(address: SocketAddr) -> Result<TcpListener, BindError> {
    listen(address).map_err(|source| BindError::Address { address, source })
}

/// Binds `port` at the loopback addresses that the machine has. The IPv6 address is left out if one
/// of `listeners` names it explicitly.
fn bind_localhost(port: u16, listeners: &[Listener]) -> Result<Vec<TcpListener>, BindError> {
    let ipv4 = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    let ipv6 = SocketAddr::from((Ipv6Addr::LOCALHOST, port));
    if listeners.iter().any(|listener| listener.address == ipv6) {
        return Ok(vec![bind_address(ipv4)?]);
    }
    let shared = |taken, free| Err(BindError::LocalhostShared { taken, free });
    let is_taken = |error: &io::Error| error.kind() == io::ErrorKind::AddrInUse;
    match (listen(ipv4), listen(ipv6)) {
        (Ok(first), Ok(second)) => Ok(vec![first, second]),
        (Ok(_), Err(error)) if is_taken(&error) => shared(ipv6, ipv4),
        (Err(error), Ok(_)) if is_taken(&error) => shared(ipv4, ipv6),
        // The error for a missing address depends on whether the kernel, a sysctl or a sandbox has
        // disabled its family.
        (Ok(socket), Err(error)) | (Err(error), Ok(socket)) => {
            tracing::debug!(%error, port, "only one loopback address is available");
            Ok(vec![socket])
        }
        (Err(source), Err(_)) => Err(BindError::Address {
            address: ipv4,
            source,
        }),
    }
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
            let bound = match listener.is_localhost {
                true => bind_localhost(address.port(), listeners)?,
                false => vec![bind_address(address)?],
            };
            for socket in bound {
                // Read the address back, because the kernel assigns a port if port 0 was requested.
                let local = socket.local_addr();
                let listener = Listener {
                    address: local.map_err(|source| BindError::Address { address, source })?,
                    ..listener.clone()
                };
                sockets.push((socket, Arc::new(listener)));
            }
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
        Poll::Ready(accepted.map(|(stream, mut client)| {
            // Policies, quotas and trusted proxies must not depend on which address of `localhost`
            // a client's resolver lists first.
            if listener.is_localhost && client.ip() == Ipv6Addr::LOCALHOST {
                client.set_ip(Ipv4Addr::LOCALHOST.into());
            }
            Accepted {
                stream,
                client,
                listener,
            }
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
