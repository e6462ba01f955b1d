use std::net::IpAddr;

use ipnet::IpNet;

/// If a network's prefix has this many bits or fewer, the network is so large that allowing it is
/// considered public access. The private IPv6 range has a 7-bit prefix, so it is not considered
/// public.
const PUBLIC_PREFIX_MAX: u8 = 6;

/// A CIDR block in a policy condition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Network(IpNet);

impl Network {
    /// Parses an address with an optional prefix length.
    pub(crate) fn parse(text: &str) -> Option<Network> {
        let Some((address, prefix)) = text.split_once('/') else {
            return Some(Network(parse_address(text)?.into()));
        };
        let written: IpAddr = address.parse().ok()?;
        let address = written.to_canonical();
        // Adjust the prefix length of an IPv4-mapped address. For example, `::ffff:192.0.2.0/120`
        // is the same network as `192.0.2.0/24`.
        let mapped_bits = if address == written { 0 } else { 96 };
        let prefix = parse_prefix(prefix)?.checked_sub(mapped_bits)?;
        IpNet::new(address, prefix).ok().map(Network)
    }

    pub(crate) fn contains(&self, address: IpAddr) -> bool {
        self.0.contains(&address)
    }

    pub(crate) fn is_public(&self) -> bool {
        self.0.prefix_len() <= PUBLIC_PREFIX_MAX
    }
}

/// Parses an IP address, converting an IPv4-mapped IPv6 address to IPv4.
pub(crate) fn parse_address(text: &str) -> Option<IpAddr> {
    text.parse()
        .ok()
        .map(|address: IpAddr| address.to_canonical())
}

fn parse_prefix(text: &str) -> Option<u8> {
    let is_number = text.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then(|| text.parse().ok())?
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn contains(network: &str, address: &str) -> Option<bool> {
        Some(Network::parse(network)?.contains(parse_address(address)?))
    }

    #[test]
    fn networks_contain_their_addresses() {
        for (network, address) in [
            ("12.148.72.5/23", "12.148.73.255"),
            ("0.0.0.0/0", "255.0.0.1"),
            ("192.0.2.7", "192.0.2.7"),
            ("192.0.2.0/24", "::ffff:192.0.2.9"),
            ("::ffff:192.0.2.0/120", "192.0.2.9"),
            ("2001:db8::/32", "2001:db8:ffff::1"),
            ("::/0", "2001:db8::1"),
        ] {
            assert_eq!(contains(network, address), Some(true), "{network}");
        }
        for (network, address) in [
            ("12.148.72.0/23", "12.148.74.0"),
            ("192.0.2.7", "192.0.2.8"),
            ("0.0.0.0/0", "2001:db8::1"),
            ("2001:db8::/32", "2001:db9::1"),
        ] {
            assert_eq!(contains(network, address), Some(false), "{network}");
        }
        for text in [
            "",
            "192.0.2",
            "192.0.2.0/33",
            "192.0.2.0/+8",
            "192.0.2.0/",
            "::ffff:1.2.3.4/8",
        ] {
            assert_eq!(Network::parse(text), None, "{text}");
        }
    }
}
