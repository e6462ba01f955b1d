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

/// Where a request comes from, as far as this side can trust what it is told.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    /// Never an IPv4 address in the form of an IPv6 one.
    pub address: IpAddr,
    /// The name of the listener that it came through, or of the endpoint that a trusted load balancer names.
    pub endpoint: Option<Arc<str>>,
    /// The network that the endpoint belongs to.
    pub network: Option<Arc<str>>,
    /// Whether the client's connection was encrypted.
    pub is_secure: bool,
}

impl Origin {
    /// Returns the origin of a plain connection that passed no proxy or named endpoint.
    pub fn direct(address: IpAddr) -> Origin {
        Origin {
            address,
            endpoint: None,
            network: None,
            is_secure: false,
        }
    }
}

/// What is known of all requests of a connection.
#[derive(Clone, Debug)]
pub(crate) struct Source {
    origin: Origin,
    /// Whether a trusted proxy is at the other end, which may forward requests of others.
    is_trusted_proxy: bool,
}

impl Source {
    /// Who is at the other end of a new connection from `address`. Takes the PROXY header from it, if the
    /// listener demands one, for which the other end has `header_timeout`.
    pub(crate) async fn of(
        stream: &mut TcpStream,
        address: IpAddr,
        listener: &Listener,
        ingress: &Ingress,
        header_timeout: Duration,
    ) -> Result<Source, ProxyHeaderError> {
        let source = Source::plain(address, listener, ingress);
        if !listener.demands_proxy_header {
            return Ok(source);
        }
        if !ingress.takes_proxy_headers_of(source.origin.address) {
            return Err(ProxyHeaderError::Untrusted);
        }
        let header = proxy_header::receive(stream, header_timeout).await?;
        Ok(source.behind(header, ingress))
    }

    /// Returns what is known before anything has been read.
    pub(crate) fn plain(address: IpAddr, listener: &Listener, ingress: &Ingress) -> Source {
        let address = address.to_canonical();
        Source {
            is_trusted_proxy: ingress.trusts(address),
            origin: Origin {
                address,
                endpoint: listener.name.clone(),
                network: listener.network.clone(),
                is_secure: false,
            },
        }
    }

    /// What the header of a load balancer makes of it, which this is.
    fn behind(self, header: ProxyHeader, ingress: &Ingress) -> Source {
        match header {
            ProxyHeader::Local => self,
            // Not the load balancer's own requests, so that their heads are not to be believed.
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
                }
            }
        }
    }

    /// The same once it is known whether this connection is encrypted, whatever one before it was.
    pub(crate) fn over(mut self, stream: &Stream) -> Source {
        self.origin.is_secure |= stream.is_encrypted();
        self
    }

    /// Returns the network under which the connection is counted, or `None` for a trusted proxy.
    pub(crate) fn client_network(&self) -> Option<IpAddr> {
        (!self.is_trusted_proxy).then(|| client_network(self.origin.address))
    }

    /// Returns the network of the client for which a trusted proxy forwards a request.
    pub(crate) fn forwarded_network(
        &self,
        headers: &HeaderMap,
        ingress: &Ingress,
    ) -> Option<IpAddr> {
        let client = || forwarded::client(headers, self.origin.address, ingress);
        let client = self.is_trusted_proxy.then(client)?;
        (!ingress.trusts(client)).then(|| client_network(client))
    }

    /// Where a request with these headers comes from.
    pub(crate) fn origin(&self, headers: &HeaderMap, ingress: &Ingress) -> Origin {
        let mut origin = self.origin.clone();
        if self.is_trusted_proxy {
            origin.address = forwarded::client(headers, origin.address, ingress);
            origin.is_secure = forwarded::is_secure(headers).unwrap_or(origin.is_secure);
        }
        origin
    }
}
