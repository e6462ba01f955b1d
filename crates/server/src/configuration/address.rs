//! Parsing and validation of the addresses and URLs in settings.

use std::fmt;
use std::net::{Ipv4Addr, SocketAddr, ToSocketAddrs};
use std::str::FromStr;

use serde::Deserialize;
use squorum_http::Listener;
use squorum_outbound::Address;

/// An address to listen on. A host name is resolved once, when the setting is parsed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct ListenAddress {
    pub(crate) address: SocketAddr,
    /// See [`Listener::is_localhost`].
    is_localhost: bool,
}

impl ListenAddress {
    pub(super) fn localhost(port: u16) -> ListenAddress {
        ListenAddress {
            address: (Ipv4Addr::LOCALHOST, port).into(),
            is_localhost: true,
        }
    }

    fn single(address: SocketAddr) -> ListenAddress {
        ListenAddress {
            address,
            is_localhost: false,
        }
    }
}

impl From<ListenAddress> for Listener {
    fn from(
        ListenAddress {
            address,
            is_localhost,
        }: ListenAddress,
    ) -> Listener {
        Listener {
            is_localhost,
            ..address.into()
        }
    }
}

impl From<&Listener> for ListenAddress {
    fn from(
        &Listener {
            address,
            is_localhost,
            ..
        }: &Listener,
    ) -> ListenAddress {
        ListenAddress {
            address,
            is_localhost,
        }
    }
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum AddressError {
    #[error("expected a host and a port, for example {0}")]
    Incomplete(&'static str),
    #[error("could not resolve the host name: {0}")]
    Unresolved(std::io::Error),
    #[error("the host name does not resolve to any address")]
    NoAddress,
}

impl FromStr for ListenAddress {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<ListenAddress, AddressError> {
        if let Ok(address) = text.parse() {
            return Ok(ListenAddress::single(address));
        }
        if !has_host_and_port(text) {
            return Err(AddressError::Incomplete("127.0.0.1:9324"));
        }
        if let Some((host, port)) = text.split_once(':')
            && host.eq_ignore_ascii_case("localhost")
            && let Ok(port) = port.parse()
        {
            return Ok(ListenAddress::localhost(port));
        }
        let found = text.to_socket_addrs().map_err(AddressError::Unresolved)?;
        // A name can resolve to both an IPv4 and an IPv6 address. Prefer the IPv4 address, because
        // more clients can reach it.
        let found = found.min_by_key(SocketAddr::is_ipv6);
        found
            .map(ListenAddress::single)
            .ok_or(AddressError::NoAddress)
    }
}

impl TryFrom<String> for ListenAddress {
    type Error = String;

    fn try_from(text: String) -> Result<ListenAddress, String> {
        let address = text.parse();
        address.map_err(|error: AddressError| format!("invalid address \"{text}\": {error}"))
    }
}

impl fmt::Display for ListenAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.is_localhost {
            true => write!(f, "localhost:{}", self.address.port()),
            false => self.address.fmt(f),
        }
    }
}

/// Returns `true` if `text` has the form `HOST:PORT` with a nonzero port.
pub(super) fn has_host_and_port(text: &str) -> bool {
    let Some((host, port)) = text.rsplit_once(':') else {
        return false;
    };
    let is_bracketed = host.starts_with('[') && host.ends_with(']');
    let is_host =
        !host.is_empty() && !host.contains(['/', ' ']) && (is_bracketed || !host.contains(':'));
    is_host && port.parse::<u16>().is_ok_and(|port| port > 0)
}

/// Returns `true` if `text` is an HTTP or HTTPS URL that can serve as the base of queue URLs.
pub(super) fn is_url(text: &str) -> bool {
    let schemes = ["http://", "https://"].iter();
    let rest = schemes
        .filter_map(|scheme| text.strip_prefix(scheme))
        .next();
    rest.is_some_and(|rest| {
        !rest.is_empty() && !rest.starts_with(['/', ':']) && !rest.contains(char::is_whitespace)
    })
}

/// Parses the URL of an external service, such as the KMS. The port defaults to 80 or 443.
pub(super) fn service_address(url: &str) -> Option<Address> {
    Address::parse(url, |is_encrypted| if is_encrypted { 443 } else { 80 })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn host_names_are_resolved() {
        let local: ListenAddress = "localhost:9324".parse().unwrap();
        assert_eq!(local.address.to_string(), "127.0.0.1:9324");
        assert_eq!(local.to_string(), "localhost:9324");
        let any: ListenAddress = "[::]:0".parse().unwrap();
        assert_eq!(any.to_string(), "[::]:0");
        for text in [
            "localhost",
            "9324",
            ":9324",
            "http://localhost:9324",
            "localhost:port",
        ] {
            let error = text.parse::<ListenAddress>().unwrap_err().to_string();
            assert!(
                error.contains("for example 127.0.0.1:9324"),
                "{text}: {error}"
            );
        }
    }

    #[test]
    fn peer_addresses_need_a_host_and_a_port() {
        for text in ["node1:9326", "10.0.0.1:9326", "[fd00::1]:9326"] {
            assert!(has_host_and_port(text), "{text}");
        }
        for text in [
            "node1",
            "node1:",
            ":9326",
            "node1:0",
            "fd00::1",
            "tcp://node1:9326",
            "node1:99999",
        ] {
            assert!(!has_host_and_port(text), "{text}");
        }
    }

    #[test]
    fn urls_have_a_scheme_and_a_host() {
        for text in [
            "http://queues.example.test:9324",
            "https://queues.example.test/",
        ] {
            assert!(is_url(text), "{text}");
        }
        for text in [
            "queues.example.test:9324",
            "http://",
            "http://:9324",
            "http://a b",
            "ftp://a",
            "",
        ] {
            assert!(!is_url(text), "{text}");
        }
    }
}
