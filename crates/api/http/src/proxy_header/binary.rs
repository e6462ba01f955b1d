//! Parses version 2 of the PROXY protocol, which consists of binary addresses followed by
//! type-length-value (TLV) fields.

use std::net::IpAddr;
use std::sync::Arc;

use ppp::v2::{Addresses, Command, Header, Protocol, TypeLengthValues, Version};

use super::{BYTES_MAX, Client, ProxyHeader, ProxyHeaderError};
use crate::ingress::is_endpoint_name;

pub(super) const SIGNATURE: &[u8; 12] = b"\r\n\r\n\0\r\nQUIT\n";
/// Size of the fixed prefix, which contains the signature, the command, the address family and the
/// length of the remainder.
const START_BYTES: usize = 16;

/// The TLV type that a load balancer uses to describe the client's TLS connection.
const ENCRYPTION: u8 = 0x20;
/// The flag in the [`ENCRYPTION`] TLV that indicates that the client used TLS.
const IS_ENCRYPTED: u8 = 0x01;
/// The TLV type that AWS load balancers use. The value contains a VPC endpoint ID if its first byte
/// is `AWS_ENDPOINT`.
const AWS: u8 = 0xEA;
const AWS_ENDPOINT: u8 = 0x01;

pub(super) fn read(bytes: &[u8]) -> Result<Option<(ProxyHeader, usize)>, ProxyHeaderError> {
    let Some(&[.., command, _, length_high, length_low]) = bytes.first_chunk::<START_BYTES>()
    else {
        return Ok(None);
    };
    let length = START_BYTES + usize::from(u16::from_be_bytes([length_high, length_low]));
    if length > BYTES_MAX {
        return Err(ProxyHeaderError::TooLong);
    }
    let Some(bytes) = bytes.get(..length) else {
        return Ok(None);
    };
    // Handle the `LOCAL` command without using the `ppp` crate. The specification says that the
    // addresses in such a header must be ignored, but `ppp` would validate them.
    if command == Version::Two | Command::Local {
        return Ok(Some((ProxyHeader::Local, length)));
    }
    let header = header(bytes).ok_or(ProxyHeaderError::Malformed)?;
    Ok(Some((header, length)))
}

fn header(bytes: &[u8]) -> Option<ProxyHeader> {
    let header = Header::try_from(bytes).ok()?;
    let source = match (header.protocol, header.addresses) {
        (Protocol::Stream, Addresses::IPv4(addresses)) => addresses.source_address.into(),
        (Protocol::Stream, Addresses::IPv6(addresses)) => addresses.source_address.into(),
        // The header does not describe a TCP connection. It is for a datagram or a Unix socket, or
        // the address is unspecified.
        _ => return Some(ProxyHeader::Unknown),
    };
    client(source, header.tlvs())
}

fn client(address: IpAddr, fields: TypeLengthValues<'_>) -> Option<ProxyHeader> {
    let mut client = Client {
        address: address.to_canonical(),
        endpoint: None,
        is_encrypted: false,
    };
    for field in fields {
        let field = field.ok()?;
        match (field.kind, &*field.value) {
            (ENCRYPTION, [flags, ..]) => client.is_encrypted = flags & IS_ENCRYPTED != 0,
            // Skip an empty endpoint ID, which means that the client did not connect through a VPC
            // endpoint.
            (AWS, [AWS_ENDPOINT, id @ ..]) if !id.is_empty() => {
                let id = str::from_utf8(id).ok().filter(|id| is_endpoint_name(id))?;
                if client.endpoint.replace(Arc::from(id)).is_some() {
                    return None;
                }
            }
            _ => {}
        }
    }
    Some(ProxyHeader::Client(client))
}
