//! Rules for the IP addresses that a subscription may call.
//!
//! `--push-allow` lists host names, and the owner of a name can point it at any address. These
//! rules keep such a name from reaching a cloud provider's metadata service or the cluster itself.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// The addresses of metadata services that are outside the link-local ranges.
const METADATA: [IpAddr; 3] = [
    IpAddr::V4(Ipv4Addr::new(100, 100, 100, 200)),
    IpAddr::V6(Ipv6Addr::new(0xfd00, 0xec2, 0, 0, 0, 0, 0, 0x254)),
    IpAddr::V6(Ipv6Addr::new(0xfd00, 0xec2, 0, 0, 0, 0, 0, 0x23)),
];

/// The addresses at which a member of the cluster accepts connections.
#[derive(Clone, Debug)]
pub struct MemberAddresses {
    pub ips: Vec<IpAddr>,
    pub ports: Vec<u16>,
    /// Whether the member runs on this machine, so that any local address may reach it.
    pub is_local: bool,
}

/// Returns the reason that a subscription must not call `address`, or `None` if it may. `is_local`
/// indicates whether the address belongs to this machine.
pub fn rejection(
    address: SocketAddr,
    is_local: bool,
    members: &[MemberAddresses],
) -> Option<&'static str> {
    let ip = unwrap_ipv4(address.ip());
    let (is_link_local, is_broadcast) = match ip {
        IpAddr::V4(ip) => (ip.is_link_local(), ip.is_broadcast()),
        IpAddr::V6(ip) => (ip.is_unicast_link_local(), false),
    };
    let reaches = |member: &MemberAddresses| {
        let is_same_machine = member.ips.iter().any(|it| unwrap_ipv4(*it) == ip)
            || (member.is_local && (is_local || ip.is_loopback()));
        is_same_machine && member.ports.contains(&address.port())
    };
    if is_link_local || METADATA.contains(&ip) {
        Some("a link-local or metadata address")
    } else if ip.is_unspecified() || ip.is_multicast() || is_broadcast {
        Some("not the address of a single host")
    } else if members.iter().any(reaches) {
        Some("a port of a cluster member")
    } else {
        None
    }
}

/// Returns the IPv4 address that an IPv4-mapped or NAT64 address leads to. Any other address is
/// returned unchanged.
fn unwrap_ipv4(ip: IpAddr) -> IpAddr {
    match ip {
        IpAddr::V6(ip) if ip.segments()[..6] == [0x64, 0xff9b, 0, 0, 0, 0] => {
            Ipv4Addr::from_bits(ip.to_bits() as u32).into()
        }
        other => other.to_canonical(),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn is_rejected(address: &str, is_local: bool) -> bool {
        let member = |ip: &str, port, is_local| MemberAddresses {
            ips: vec![ip.parse().unwrap()],
            ports: vec![port],
            is_local,
        };
        let members = [
            member("10.0.0.1", 9324, true),
            member("10.0.0.2", 7000, false),
        ];
        rejection(address.parse().unwrap(), is_local, &members).is_some()
    }

    #[test]
    fn link_local_and_metadata_addresses_are_rejected_in_every_spelling() {
        for ip in [
            "169.254.169.254",
            "169.254.0.1",
            "[::ffff:169.254.169.254]",
            "[64:ff9b::a9fe:a9fe]",
            "[fe80::1]",
            "[fd00:ec2::254]",
            "100.100.100.200",
            "0.0.0.0",
            "[::]",
            "224.0.0.1",
            "255.255.255.255",
        ] {
            assert!(is_rejected(&format!("{ip}:80"), false), "{ip}");
        }
        for ip in ["10.0.0.3", "127.0.0.1", "[::1]", "192.0.2.1", "[fd00::1]"] {
            assert!(!is_rejected(&format!("{ip}:80"), false), "{ip}");
        }
    }

    #[test]
    fn only_the_ports_that_a_member_uses_are_rejected() {
        for address in [
            "10.0.0.1:9324",
            "127.0.0.9:9324",
            "[::1]:9324",
            "[::ffff:10.0.0.2]:7000",
        ] {
            assert!(is_rejected(address, false), "{address}");
        }
        assert!(is_rejected("192.168.1.1:9324", true));
        for address in [
            "10.0.0.1:80",
            "10.0.0.2:9324",
            "10.0.0.3:9324",
            "127.0.0.1:7000",
        ] {
            assert!(!is_rejected(address, false), "{address}");
        }
    }
}
