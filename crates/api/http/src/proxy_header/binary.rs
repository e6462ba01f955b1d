//! Version 2: addresses in bytes, and fields of a type, a length and a value each.

use std::net::IpAddr;
use std::sync::Arc;

use super::{BYTES_MAX, Client, ProxyHeader, ProxyHeaderError};
use crate::ingress::is_endpoint_name;

pub(super) const SIGNATURE: &[u8; 12] = b"\r\n\r\n\0\r\nQUIT\n";
/// The signature, the command, the kind of the addresses and the length of all that follows.
const START_BYTES: usize = 16;

/// The field that says how the client reached the load balancer, and its bit for TLS.
const ENCRYPTION: u8 = 0x20;
const IS_ENCRYPTED: u8 = 0x01;
/// The field of AWS's load balancers, and the first byte of its value if an endpoint's id follows.
const AWS: u8 = 0xEA;
const AWS_ENDPOINT: u8 = 0x01;

pub(super) fn read(bytes: &[u8]) -> Result<Option<(ProxyHeader, usize)>, ProxyHeaderError> {
    let Some((start, rest)) = bytes.split_first_chunk::<START_BYTES>() else {
        return Ok(None);
    };
    let [.., command, kind, length_high, length_low] = *start;
    let length = usize::from(u16::from_be_bytes([length_high, length_low]));
    if START_BYTES + length > BYTES_MAX {
        return Err(ProxyHeaderError::TooLong);
    }
    let Some(payload) = rest.get(..length) else {
        return Ok(None);
    };
    let header = header(command, kind, payload).ok_or(ProxyHeaderError::Malformed)?;
    Ok(Some((header, START_BYTES + length)))
}

fn header(command: u8, kind: u8, payload: &[u8]) -> Option<ProxyHeader> {
    match (command, kind) {
        (0x20, _) => Some(ProxyHeader::Local),
        // TCP over IPv4 and IPv6: two addresses, then two ports.
        (0x21, 0x11) => {
            let (address, _) = payload.split_first_chunk::<4>()?;
            client((*address).into(), payload.get(12..)?)
        }
        (0x21, 0x21) => {
            let (address, _) = payload.split_first_chunk::<16>()?;
            client((*address).into(), payload.get(36..)?)
        }
        // No address at all, datagrams, and sockets of the load balancer's own machine.
        (0x21, 0x00 | 0x12 | 0x22 | 0x31 | 0x32) => Some(ProxyHeader::Unknown),
        _ => None,
    }
}

fn client(address: IpAddr, mut fields: &[u8]) -> Option<ProxyHeader> {
    let mut client = Client {
        address: address.to_canonical(),
        endpoint: None,
        is_encrypted: false,
    };
    while !fields.is_empty() {
        let (&[kind, length_high, length_low], rest) = fields.split_first_chunk()?;
        let length = u16::from_be_bytes([length_high, length_low]);
        let (value, rest) = rest.split_at_checked(length.into())?;
        fields = rest;
        match (kind, value) {
            (ENCRYPTION, [flags, ..]) => client.is_encrypted = flags & IS_ENCRYPTED != 0,
            // Without an id the client came through no endpoint.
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
