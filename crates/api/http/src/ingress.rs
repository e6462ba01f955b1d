use std::collections::BTreeMap;
use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use ipnet::IpNet;
use tokio_rustls::TlsAcceptor;

/// Whether an endpoint can have the name: 1 to 63 letters, digits and hyphens.
pub fn is_endpoint_name(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    (1..=63).contains(&name.len()) && name.bytes().all(is_allowed)
}

/// An address to listen on, and what is known of everybody who comes that way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listener {
    pub address: SocketAddr,
    /// The endpoint that requests come through.
    pub name: Option<Arc<str>>,
    /// The network that the endpoint belongs to.
    pub network: Option<Arc<str>>,
    /// Every connection begins with a header of the PROXY protocol, version 1 or 2, or is closed.
    pub demands_proxy_header: bool,
}

impl From<SocketAddr> for Listener {
    fn from(address: SocketAddr) -> Listener {
        Listener {
            address,
            name: None,
            network: None,
            demands_proxy_header: false,
        }
    }
}

/// Where a [`Server`](super::Server) listens, and whom it believes about where requests come from.
///
/// A plain address becomes one that believes nobody.
#[derive(Clone, Default)]
pub struct Ingress {
    pub listeners: Vec<Listener>,
    /// Their `X-Forwarded-For` and `X-Forwarded-Proto` count. If there are any, PROXY headers are taken from
    /// them alone; otherwise from everybody who reaches a listener that demands one.
    pub trusted_proxies: Vec<IpNet>,
    /// The networks of endpoints that load balancers name in PROXY headers.
    pub networks: BTreeMap<Arc<str>, Arc<str>>,
    /// Speaks TLS with clients that begin with it. `None`: plain HTTP alone.
    pub tls: Option<TlsAcceptor>,
    /// Handlers are to refuse requests that came over plain HTTP.
    pub requires_tls: bool,
}

impl From<SocketAddr> for Ingress {
    fn from(address: SocketAddr) -> Ingress {
        Ingress {
            listeners: vec![address.into()],
            ..Ingress::default()
        }
    }
}

impl Ingress {
    /// `address` is never an IPv4 address in IPv6's clothes, which no IPv4 network would contain.
    pub(crate) fn trusts(&self, address: IpAddr) -> bool {
        let mut networks = self.trusted_proxies.iter();
        networks.any(|network| network.contains(&address))
    }

    /// Whether PROXY headers from there count.
    pub(crate) fn takes_proxy_headers_of(&self, address: IpAddr) -> bool {
        self.trusted_proxies.is_empty() || self.trusts(address)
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
