use std::collections::BTreeMap;
use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use ipnet::IpNet;
use tokio_rustls::TlsAcceptor;

/// Returns `true` if `name` is a valid endpoint name, which consists of 1 to 63 letters, digits and
/// hyphens.
pub fn is_endpoint_name(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    (1..=63).contains(&name.len()) && name.bytes().all(is_allowed)
}

/// An address to listen on, together with the settings for the connections that it accepts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listener {
    pub address: SocketAddr,
    /// Whether the listener stands for `localhost`. It then listens on the port of `address` at each
    /// loopback address that the machine has, and reports all of its clients as 127.0.0.1.
    pub is_localhost: bool,
    /// The endpoint name to report for requests that arrive through this listener.
    pub name: Option<Arc<str>>,
    /// The name of the network that the endpoint belongs to.
    pub network: Option<Arc<str>>,
    /// Whether every connection must begin with a PROXY protocol header (version 1 or 2).
    /// Connections without one are closed.
    pub requires_proxy_header: bool,
}

impl From<SocketAddr> for Listener {
    fn from(address: SocketAddr) -> Listener {
        Listener {
            address,
            is_localhost: false,
            name: None,
            network: None,
            requires_proxy_header: false,
        }
    }
}

/// Configures how clients reach a [`Server`](super::Server), including its listeners, its TLS
/// settings and the proxies that it trusts.
///
/// A `SocketAddr` can be converted into an `Ingress` that has a single listener and trusts no
/// proxies.
#[derive(Clone, Default)]
pub struct Ingress {
    pub listeners: Vec<Listener>,
    /// The proxies whose PROXY, `X-Forwarded-For` and `X-Forwarded-Proto` headers are trusted.
    pub trusted_proxies: Vec<IpNet>,
    /// Maps endpoint IDs to network names. A load balancer sends the endpoint ID in its PROXY
    /// header.
    pub networks: BTreeMap<Arc<str>, Arc<str>>,
    /// The acceptor for clients that start a TLS handshake. If `None`, only plain HTTP is served.
    pub tls: Option<TlsAcceptor>,
    /// Whether handlers must reject requests that arrive over plain HTTP.
    pub requires_tls: bool,
}

impl From<SocketAddr> for Ingress {
    fn from(address: SocketAddr) -> Ingress {
        Listener::from(address).into()
    }
}

impl From<Listener> for Ingress {
    fn from(listener: Listener) -> Ingress {
        Ingress {
            listeners: vec![listener],
            ..Ingress::default()
        }
    }
}

impl Ingress {
    /// Returns `true` if `address` belongs to a trusted proxy. The address must be canonical,
    /// because an IPv4-mapped IPv6 address does not match any IPv4 network.
    pub(crate) fn trusts(&self, address: IpAddr) -> bool {
        let mut networks = self.trusted_proxies.iter();
        networks.any(|network| network.contains(&address))
    }
}

impl fmt::Debug for Ingress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Ingress")
            .field("listeners", &self.listeners)
            .field("trusted_proxies", &self.trusted_proxies)
            .field("requires_tls", &self.requires_tls)
            .finish_non_exhaustive()
    }
}
