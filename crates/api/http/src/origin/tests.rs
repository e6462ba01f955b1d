#![allow(clippy::unwrap_used)]

use std::net::SocketAddr;

use http::HeaderName;

use super::*;
use crate::proxy_header::Client;

const LISTENER: SocketAddr = SocketAddr::new(IpAddr::V4(std::net::Ipv4Addr::LOCALHOST), 9324);

fn ingress() -> Ingress {
    let mut ingress = Ingress::from(LISTENER);
    ingress.listeners[0].name = Some("inside".into());
    ingress.listeners[0].network = Some("office".into());
    ingress.trusted_proxies = ["10.0.0.0/8", "fd00::/8"]
        .map(|network| network.parse().unwrap())
        .into();
    ingress.networks = [("vpce-1".into(), "lab".into())].into();
    ingress
}

fn headers(lines: &[(&'static str, &str)]) -> HeaderMap {
    let lines = lines.iter();
    lines
        .map(|(name, value)| (HeaderName::from_static(name), value.parse().unwrap()))
        .collect()
}

#[test]
fn forwarded_addresses_are_accepted_only_from_trusted_proxies() {
    let ingress = ingress();
    for (socket, forwarded_for, expected) in [
        ("192.0.2.1", &[][..], "192.0.2.1"),
        ("::ffff:192.0.2.1", &[], "192.0.2.1"),
        ("192.0.2.1", &["198.51.100.7"], "192.0.2.1"),
        ("10.0.0.1", &[], "10.0.0.1"),
        ("10.0.0.1", &["198.51.100.7"], "198.51.100.7"),
        ("::ffff:10.0.0.1", &["198.51.100.7"], "198.51.100.7"),
        ("fd00::1", &["::ffff:198.51.100.7"], "198.51.100.7"),
        // A client can forge entries at the start of `X-Forwarded-For`. Check that those entries
        // are ignored.
        ("10.0.0.1", &["192.0.2.9, 198.51.100.7"], "198.51.100.7"),
        ("10.0.0.1", &["192.0.2.9", "198.51.100.7"], "198.51.100.7"),
        (
            "10.0.0.1",
            &["192.0.2.9,198.51.100.7, 10.0.0.2,fd00::2"],
            "198.51.100.7",
        ),
        (
            "10.0.0.1",
            &["192.0.2.9, 198.51.100.7", "::ffff:10.0.0.2"],
            "198.51.100.7",
        ),
        // A client can be in the same network as the proxies.
        ("10.0.0.1", &["10.0.0.3, 10.0.0.2"], "10.0.0.3"),
        ("10.0.0.1", &["198.51.100.7:1234"], "198.51.100.7"),
        ("10.0.0.1", &["[2001:db8::7]:1234"], "2001:db8::7"),
        ("10.0.0.1", &["[2001:db8::7]"], "2001:db8::7"),
        ("10.0.0.1", &["198.51.100.7, unknown, 10.0.0.2"], "10.0.0.2"),
        ("10.0.0.1", &["198.51.100.7,"], "10.0.0.1"),
    ] {
        let lines: Vec<_> = forwarded_for
            .iter()
            .map(|value| ("x-forwarded-for", *value))
            .collect();
        let source = Source::plain(socket.parse().unwrap(), &ingress.listeners[0], &ingress);
        let origin = source.origin(&headers(&lines), &ingress);
        let expected = Origin {
            address: expected.parse().unwrap(),
            endpoint: Some("inside".into()),
            network: Some("office".into()),
            is_secure: false,
        };
        assert_eq!(origin, expected, "{socket}, {forwarded_for:?}");
    }
}

#[test]
fn forwarded_proto_is_accepted_only_from_trusted_proxies() {
    let ingress = ingress();
    for (socket, forwarded_proto, expected) in [
        ("192.0.2.1", "https", false),
        ("10.0.0.1", "https", true),
        ("10.0.0.1", "HTTPS, https", true),
        ("10.0.0.1", "http", false),
        ("10.0.0.1", "https, http", false),
    ] {
        let source = Source::plain(socket.parse().unwrap(), &ingress.listeners[0], &ingress);
        let headers = headers(&[("x-forwarded-proto", forwarded_proto)]);
        let origin = source.origin(&headers, &ingress);
        assert_eq!(origin.is_secure, expected, "{socket}, {forwarded_proto}");
    }
}

#[test]
fn a_proxy_header_overrides_the_socket_address() {
    let ingress = ingress();
    let headers = headers(&[("x-forwarded-for", "198.51.100.7")]);
    let client = |address: &str, endpoint: Option<&str>| {
        ProxyHeader::Client(Client {
            address: address.parse().unwrap(),
            endpoint: endpoint.map(Arc::from),
            is_encrypted: true,
        })
    };
    for (header, address, endpoint, network, is_secure) in [
        (
            ProxyHeader::Local,
            "198.51.100.7",
            Some("inside"),
            Some("office"),
            false,
        ),
        // `X-Forwarded-For` is ignored here, because the unknown client could have forged it.
        (
            ProxyHeader::Unknown,
            "10.0.0.1",
            Some("inside"),
            Some("office"),
            false,
        ),
        (
            client("192.0.2.1", None),
            "192.0.2.1",
            Some("inside"),
            Some("office"),
            true,
        ),
        (
            client("10.0.0.9", None),
            "198.51.100.7",
            Some("inside"),
            Some("office"),
            true,
        ),
        (
            client("192.0.2.1", Some("vpce-1")),
            "192.0.2.1",
            Some("vpce-1"),
            Some("lab"),
            true,
        ),
        (
            client("192.0.2.1", Some("vpce-2")),
            "192.0.2.1",
            Some("vpce-2"),
            None,
            true,
        ),
    ] {
        let load_balancer = "10.0.0.1".parse().unwrap();
        let source = Source::plain(load_balancer, &ingress.listeners[0], &ingress);
        let source = source.with_proxy_header(header.clone(), &ingress);
        let expected = Origin {
            address: address.parse().unwrap(),
            endpoint: endpoint.map(Arc::from),
            network: network.map(Arc::from),
            is_secure,
        };
        assert_eq!(source.origin(&headers, &ingress), expected, "{header:?}");
    }
}
