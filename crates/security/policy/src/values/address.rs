use std::net::IpAddr;

/// Wider networks hold so many addresses that anybody may have one. Private addresses of IPv6 are a `/7`.
const ANYBODY_PREFIX_MAX: u32 = 6;

/// Addresses that begin with the same bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Network {
    address: IpAddr,
    prefix: u32,
}

impl Network {
    /// An address, with or without `/` and the number of bits that count.
    pub(crate) fn parse(text: &str) -> Option<Network> {
        let (address, prefix) = match text.split_once('/') {
            Some((address, prefix)) => (address, Some(parse_prefix(prefix)?)),
            None => (text, None),
        };
        let written: IpAddr = address.parse().ok()?;
        let address = written.to_canonical();
        let bits = bits(address);
        // `::ffff:192.0.2.0/120` is `192.0.2.0/24`.
        let mapped = self::bits(written) - bits;
        let prefix = match prefix {
            Some(prefix) => prefix.checked_sub(mapped)?,
            None => bits,
        };
        (prefix <= bits).then_some(Network { address, prefix })
    }

    pub(crate) fn contains(&self, address: IpAddr) -> bool {
        match (self.address, address) {
            (IpAddr::V4(own), IpAddr::V4(other)) => {
                let differs = own.to_bits() ^ other.to_bits();
                differs.checked_shr(32 - self.prefix).unwrap_or(0) == 0
            }
            (IpAddr::V6(own), IpAddr::V6(other)) => {
                let differs = own.to_bits() ^ other.to_bits();
                differs.checked_shr(128 - self.prefix).unwrap_or(0) == 0
            }
            _ => false,
        }
    }

    pub(crate) fn holds_anybody(&self) -> bool {
        self.prefix <= ANYBODY_PREFIX_MAX
    }
}

/// IPv4 addresses inside IPv6 are taken for what they are.
pub(crate) fn parse_address(text: &str) -> Option<IpAddr> {
    text.parse()
        .ok()
        .map(|address: IpAddr| address.to_canonical())
}

fn parse_prefix(text: &str) -> Option<u32> {
    let is_number = text.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then(|| text.parse().ok())?
}

fn bits(address: IpAddr) -> u32 {
    match address {
        IpAddr::V4(_) => 32,
        IpAddr::V6(_) => 128,
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn contains(network: &str, address: &str) -> Option<bool> {
        Some(Network::parse(network)?.contains(parse_address(address)?))
    }

    #[test]
    fn networks_hold_addresses() {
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
