#[cfg(test)]
mod tests;

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use http::HeaderMap;
use tokio::net::TcpStream;

use super::address_limit::client_network;
use super::forwarded;
use super::ingress::{Ingress, Listener};
use super::proxy_header::{self, ProxyHeader, ProxyHeaderError};
use super::stream::Stream;

/// Describes where a request came from, based on the socket address and on information from trusted
/// proxies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    /// The client's address. IPv4-mapped IPv6 addresses are converted to IPv4.
    pub address: IpAddr,
    /// The endpoint through which the client connected. This is the ID reported by a trusted load
    /// balancer if there is one, and the name of the listener otherwise.
    pub endpoint: Option<Arc<str>>,
    /// The name of the network that the endpoint belongs to.
    pub network: Option<Arc<str>>,
    /// Whether the client's connection was encrypted.
    pub is_secure: bool,
}

impl Origin {
    /// Returns the origin of an unencrypted connection that did not pass through a proxy or a named
    /// endpoint.
    pub fn direct(address: IpAddr) -> Origin {
        Origin {
            address,
            endpoint: None,
            network: None,
            is_secure: false,
        }
    }
}

/// Describes where a connection came from. This information is shared by all requests on the
/// connection.
#[derive(Clone, Debug)]
pub(crate) struct Source {
    origin: Origin,
    /// Whether the peer is a trusted proxy, which may forward requests for other clients.
    is_trusted_proxy: bool,
    /// Whether the listener accepts connections only from this machine.
    pub(crate) is_loopback_only: bool,
}

impl Source {
    /// Determines who is on the other end of a new connection. If the listener requires a PROXY
    /// header, this reads the header from the stream, waiting up to `header_timeout` for it to
    /// arrive.
    pub(crate) async fn identify(
        stream: &mut TcpStream,
        address: IpAddr,
        listener: &Listener,
        ingress: &Ingress,
        header_timeout: Duration,
    ) -> Result<Source, ProxyHeaderError> {
        let source = Source::plain(address, listener, ingress);
        if !listener.requires_proxy_header {
            return Ok(source);
        }
        if !ingress.trusts(source.origin.address) {
            return Err(ProxyHeaderError::Untrusted);
        }
        let header = proxy_header::receive(stream, header_timeout).await?;
        Ok(source.with_proxy_header(header, ingress))
    }

    /// Creates a `Source` from the socket address and the listener, without looking at any PROXY
    /// header.
    pub(crate) fn plain(address: IpAddr, listener: &Listener, ingress: &Ingress) -> Source {
        let address = address.to_canonical();
        Source {
            is_trusted_proxy: ingress.trusts(address),
            is_loopback_only: listener.address.ip().to_canonical().is_loopback(),
            origin: Origin {
                address,
                endpoint: listener.name.clone(),
                network: listener.network.clone(),
                is_secure: false,
            },
        }
    }

    /// Updates the source with the information in a load balancer's PROXY header.
    fn with_proxy_header(self, header: ProxyHeader, ingress: &Ingress) -> Source {
        match header {
            ProxyHeader::Local => self,
            // The load balancer is passing through data from a client that it could not identify.
            // That client could forge the forwarding headers, so we must not trust them.
            ProxyHeader::Unknown => Source {
                is_trusted_proxy: false,
                ..self
            },
            ProxyHeader::Client(client) => {
                let (endpoint, network) = match client.endpoint {
                    Some(endpoint) => {
                        let network = ingress.networks.get(&endpoint).cloned();
                        (Some(endpoint), network)
                    }
                    None => (self.origin.endpoint, self.origin.network),
                };
                Source {
                    is_trusted_proxy: ingress.trusts(client.address),
                    origin: Origin {
                        address: client.address,
                        endpoint,
                        network,
                        is_secure: client.is_encrypted,
                    },
                    ..self
                }
            }
        }
    }

    /// Marks the source as secure if `stream` uses TLS. A source that the PROXY header marked as
    /// secure remains secure.
    pub(crate) fn with_tls_state(mut self, stream: &Stream) -> Source {
        self.origin.is_secure |= stream.is_encrypted();
        self
    }

    /// Returns the network whose connection limit applies to this connection, or `None` if the peer
    /// is a trusted proxy.
    pub(crate) fn client_network(&self) -> Option<IpAddr> {
        (!self.is_trusted_proxy).then(|| client_network(self.origin.address))
    }

    /// Returns the network of the original client, if the request was forwarded by a trusted proxy.
    pub(crate) fn forwarded_network(
        &self,
        headers: &HeaderMap,
        ingress: &Ingress,
    ) -> Option<IpAddr> {
        let client = || forwarded::client(headers, self.origin.address, ingress);
        let client = self.is_trusted_proxy.then(client)?;
        (!ingress.trusts(client)).then(|| client_network(client))
    }

    /// Determines where a request came from, given its headers.
    pub(crate) fn origin(&self, headers: &HeaderMap, ingress: &Ingress) -> Origin {
        let mut origin = self.origin.clone();
        if self.is_trusted_proxy {
            origin.address = forwarded::client(headers, origin.address, ingress);
            origin.is_secure = forwarded::is_secure(headers).unwrap_or(origin.is_secure);
        }
        origin
    }
}
