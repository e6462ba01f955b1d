//! Settings for the SQS port: listen addresses, endpoint names, networks and trusted proxies.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use anyhow::Context;
use ipnet::IpNet;
use squorum_http::{Ingress, Listener, is_endpoint_name};

use super::address::{AddressError, ListenAddress};
use super::{PORT_DEFAULT, ServeArguments};

impl ServeArguments {
    pub(super) fn ingress(&self) -> anyhow::Result<Ingress> {
        let networks = self.networks()?;
        let listeners = self.listen.iter().map(|text| listener(text, &networks));
        let mut listeners = listeners.collect::<anyhow::Result<Vec<_>>>()?;
        if listeners.is_empty() {
            listeners.push(ListenAddress::localhost(PORT_DEFAULT).into());
        }
        for name in &self.proxy_protocol {
            let mut is_known = false;
            for listener in &mut listeners {
                let is_match = listener.name.as_deref() == Some(name);
                listener.requires_proxy_header |= is_match;
                is_known |= is_match;
            }
            anyhow::ensure!(
                is_known,
                "invalid value \"{name}\" for proxy-protocol: expected the name of an \
                 endpoint defined in the listen setting, such as \"balanced\" for \
                 balanced=0.0.0.0:9327"
            );
        }
        anyhow::ensure!(
            self.proxy_protocol.is_empty() || !self.trusted_proxies.is_empty(),
            "proxy-protocol needs trusted-proxies, because any client could otherwise choose its \
             own address; set trusted-proxies to the addresses of the load balancers"
        );
        let trusted_proxies = self.trusted_proxies.iter().map(|text| {
            proxies(text).with_context(|| {
                format!(
                    "invalid value \"{text}\" for trusted-proxies: expected an IP address \
                     or a CIDR block, for example 10.0.0.0/8"
                )
            })
        });
        Ok(Ingress {
            listeners,
            trusted_proxies: trusted_proxies.collect::<anyhow::Result<_>>()?,
            networks,
            ..Ingress::default()
        })
    }

    fn networks(&self) -> anyhow::Result<BTreeMap<Arc<str>, Arc<str>>> {
        let mut networks = BTreeMap::<Arc<str>, Arc<str>>::new();
        for text in &self.network {
            let parts = text.split_once('=');
            let parts = parts.filter(|(name, network)| {
                [name, network]
                    .into_iter()
                    .all(|part| is_endpoint_name(part))
            });
            let (name, network) = parts.with_context(|| {
                format!(
                    "invalid value \"{text}\" for network: expected ENDPOINT=NETWORK, for \
                     example inside=office; each name must consist of 1 to 63 letters, \
                     digits or hyphens"
                )
            })?;
            let other = networks.insert(name.into(), network.into());
            anyhow::ensure!(
                other.is_none_or(|other| *other == *network),
                "invalid value for network: endpoint \"{name}\" is assigned to more than \
                 one network"
            );
        }
        Ok(networks)
    }
}

/// Parses one item of the `listen` setting, either `ADDRESS` or `NAME=ADDRESS`.
fn listener(text: &str, networks: &BTreeMap<Arc<str>, Arc<str>>) -> anyhow::Result<Listener> {
    let (name, address) = match text.split_once('=') {
        Some((name, address)) => (Some(name), address),
        None => (None, text),
    };
    anyhow::ensure!(
        name.is_none_or(is_endpoint_name),
        "invalid value \"{text}\" for listen: an endpoint name must be 1 to 63 letters, \
         digits or hyphens, for example inside={address}"
    );
    let address = address.parse();
    let address: ListenAddress = address.map_err(|error: AddressError| {
        anyhow::anyhow!("invalid value \"{text}\" for listen: {error}")
    })?;
    Ok(Listener {
        name: name.map(Arc::from),
        network: name.and_then(|name| networks.get(name)).cloned(),
        ..address.into()
    })
}

/// Parses a CIDR block or a single IP address.
fn proxies(text: &str) -> Option<IpNet> {
    let single = text.parse().map(|address: IpAddr| address.into());
    let network = single.or_else(|_| text.parse::<IpNet>()).ok()?.trunc();
    // Convert an IPv4-mapped IPv6 network to plain IPv4. Client addresses are never in the mapped
    // form, so the network would otherwise match nothing.
    let mapped = match network.addr() {
        IpAddr::V6(address) => address.to_ipv4_mapped(),
        IpAddr::V4(_) => None,
    };
    match mapped {
        Some(address) => IpNet::new(address.into(), network.prefix_len().checked_sub(96)?).ok(),
        None => Some(network),
    }
}

/// Formats the `listen`, `network`, `proxy-protocol` and `trusted-proxies` settings in the syntax
/// that their flags accept.
pub(super) fn formatted(ingress: &Ingress) -> [String; 4] {
    let listeners = ingress.listeners.iter();
    let listen = listeners.clone().map(|listener| match &listener.name {
        Some(name) => format!("{name}={}", ListenAddress::from(listener)),
        None => ListenAddress::from(listener).to_string(),
    });
    let networks = ingress.networks.iter();
    let networks = networks.map(|(name, network)| format!("{name}={network}"));
    let proxied = listeners.filter(|listener| listener.requires_proxy_header);
    // Deduplicate the names, because several addresses can share an endpoint name.
    let proxied: BTreeSet<_> = proxied
        .filter_map(|listener| listener.name.as_ref().map(ToString::to_string))
        .collect();
    let proxies = ingress.trusted_proxies.iter().map(IpNet::to_string);
    [
        joined(listen),
        joined(networks),
        joined(proxied.into_iter()),
        joined(proxies),
    ]
}

fn joined(values: impl Iterator<Item = String>) -> String {
    values.collect::<Vec<_>>().join(",")
}
