#![allow(clippy::unwrap_used)]

use std::net::SocketAddr;

use ppp::{v1, v2};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use super::*;
use crate::fuzzing;

const ENDPOINT: &str = "vpce-08d2bf15fac5001c9";
const STARTS: &[&[u8]] = &[
    b"",
    b"PROXY ",
    b"PROXY TCP4 1.2.3.4 ",
    b"\r\n\r\n\0\r\nQUIT\n",
    b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0",
];

fn client(address: SocketAddr) -> Client {
    Client {
        address: address.ip().to_canonical(),
        endpoint: None,
        is_encrypted: false,
    }
}

/// Generates a source and a destination address of the same family.
fn ends() -> impl Strategy<Value = (SocketAddr, SocketAddr)> {
    prop_oneof![
        any::<([u8; 4], u16, [u8; 4], u16)>()
            .prop_map(|(from, port, to, other)| ((from, port).into(), (to, other).into())),
        any::<([u16; 8], u16, [u16; 8], u16)>()
            .prop_map(|(from, port, to, other)| ((from, port).into(), (to, other).into())),
    ]
}

proptest! {
    #[test]
    fn headers_written_by_ppp_are_parsed(
        (from, to) in ends(),
        endpoint in proptest::option::of("[a-zA-Z0-9-]{1,63}"),
        is_encrypted in any::<bool>(),
        padding in vec(any::<u8>(), 0..64),
        trailing in vec(any::<u8>(), 0..32),
    ) {
        let text = v1::Addresses::from((from, to)).to_string().into_bytes();
        let mut header = v2::Builder::with_addresses(
            v2::Version::Two | v2::Command::Proxy,
            v2::Protocol::Stream,
            (from, to),
        );
        header = header.write_tlv(v2::Type::NoOp, &padding).unwrap();
        if let Some(endpoint) = &endpoint {
            let id = [b"\x01", endpoint.as_bytes()].concat();
            header = header.write_tlv(0xEA_u8, &id).unwrap();
        }
        let encryption = [u8::from(is_encrypted), 0, 0, 0, 0];
        header = header.write_tlv(v2::Type::SSL, &encryption).unwrap();
        let bytes = header.build().unwrap();
        let named = Client { endpoint: endpoint.map(Arc::from), is_encrypted, ..client(from) };

        for (header, expected) in [(text, client(from)), (bytes, named)] {
            let all = [header.as_slice(), &trailing].concat();
            let read = read(&all).unwrap();
            prop_assert_eq!(read, Some((ProxyHeader::Client(expected), header.len())));
            prop_assert!(fuzzing::proxy_header(&all));
        }
    }

    #[test]
    fn the_parser_never_panics(
        start in select(STARTS),
        rest in vec(any::<u8>(), 0..300),
    ) {
        fuzzing::proxy_header(&[start, &rest].concat());
    }
}

#[test]
fn invalid_headers_are_rejected_immediately() {
    let binary = |rest: &[u8]| [binary::SIGNATURE, rest].concat();
    let addresses = [10, 0, 0, 1, 10, 0, 0, 2, 0, 80, 0, 81];
    let with_fields = |fields: &[u8]| {
        let length = (addresses.len() + fields.len()) as u8;
        binary(&[&[0x21, 0x11, 0, length], &addresses[..], fields].concat())
    };
    let id = [&[0xEA, 0, 23, 1], ENDPOINT.as_bytes()].concat();
    assert!(read(&with_fields(&id)).is_ok());
    for (bytes, expected) in [
        (b"GET / HTTP/1.1\r\n".to_vec(), "does not begin"),
        (b"PROXY TCP4 10.0.0.1 10.0.0.2 80\r\n".to_vec(), "malformed"),
        (
            b"PROXY TCP4 fd00::1 fd00::2 80 81\r\n".to_vec(),
            "malformed",
        ),
        (
            b"PROXY TCP4 10.0.0.1 10.0.0.2 80 81\n".to_vec(),
            "malformed",
        ),
        (
            b"PROXY TCP4 10.0.0.1 10.0.0.2 80 81 82\r\n".to_vec(),
            "malformed",
        ),
        ("PROXY TCP4 10.0.0.1\ré\n".into(), "malformed"),
        ([b"PROXY UNKNOWN ", &[b'a'; 100][..]].concat(), "too long"),
        (binary(&[0x21, 0x11, 0x10, 0]), "too long"),
        (binary(&[0x11, 0x11, 0, 0]), "malformed"),
        (binary(&[0x22, 0x11, 0, 0]), "malformed"),
        (binary(&[0x21, 0x11, 0, 4, 10, 0, 0, 1]), "malformed"),
        (with_fields(&[0xEA, 0, 9, 1]), "malformed"),
        (with_fields(&[0xEA, 0]), "malformed"),
        (with_fields(&[0xEA, 0, 2, 1, b'*']), "malformed"),
        (with_fields(&[id.as_slice(), &id].concat()), "malformed"),
    ] {
        let error = read(&bytes).unwrap_err().to_string();
        assert!(
            error.contains(expected),
            "{error}: {}",
            bytes.escape_ascii()
        );
    }
}

#[test]
fn local_and_unknown_headers_have_no_client() {
    let unspecified = [binary::SIGNATURE, &[0x21, 0, 0, 0][..]].concat();
    let local = [binary::SIGNATURE, &[0x20, 0, 0, 2, 1, 2][..]].concat();
    for (bytes, expected) in [
        (&b"PROXY UNKNOWN\r\n"[..], ProxyHeader::Unknown),
        (b"PROXY UNKNOWN fd00::1 and more\r\n", ProxyHeader::Unknown),
        (&unspecified, ProxyHeader::Unknown),
        (&local, ProxyHeader::Local),
    ] {
        let length = bytes.len();
        assert_eq!(read(bytes).unwrap(), Some((expected, length)));
    }
}
