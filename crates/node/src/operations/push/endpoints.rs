//! Resolves the host of a subscription's URL, and gathers the facts that the address rules need.

use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::time::Duration;

use squorum_functions::EndpointError;
use squorum_functions::address::{self, MemberAddresses};
use tokio::net::lookup_host;
use tokio::time::timeout;

use crate::operations::Gateway;

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(4);
const ADDRESSES_MAX: usize = 16;

impl Gateway {
    /// Returns the addresses of a host. Fails if any of them is forbidden.
    pub(super) async fn checked_addresses(
        &self,
        host: &str,
        port: u16,
    ) -> Result<Vec<SocketAddr>, EndpointError> {
        let addresses = lookup(host, port).await?;
        let members = self.members_using(port).await;
        for address in addresses.iter().copied() {
            let is_local = !members.is_empty() && is_local(address.ip());
            if let Some(reason) = address::rejection(address, is_local, &members) {
                return Err(EndpointError::Forbidden { address, reason });
            }
        }
        Ok(addresses)
    }

    /// Returns the addresses of the members that listen on `port`.
    async fn members_using(&self, port: u16) -> Vec<MemberAddresses> {
        let own_ports = &self.push.settings.own_ports;
        let mut found = Vec::from_iter(own_ports.contains(&port).then(|| MemberAddresses {
            ips: Vec::new(),
            ports: own_ports.clone(),
            is_local: true,
        }));
        let membership = self.cluster.membership.get();
        for member in &membership.members {
            let Some((host, peer_port)) = member.address.rsplit_once(':') else {
                continue;
            };
            // Assume that a member that has not reported its ports uses the same ones as this node.
            let report = self.cluster.view.report(member.node);
            let mut ports = match report.as_ref().and_then(|report| report.push.as_ref()) {
                Some(push) => push.ports.iter().map(|port| *port as u16).collect(),
                None => own_ports.clone(),
            };
            ports.extend(peer_port.parse::<u16>());
            if ports.contains(&port) {
                // A member whose name does not resolve is down, so a subscription cannot reach it.
                let addresses = lookup(host.trim_matches(['[', ']']), port).await;
                let ips = Vec::from_iter(addresses.iter().flatten().map(SocketAddr::ip));
                let is_local = ips.iter().copied().any(is_local);
                found.push(MemberAddresses {
                    ips,
                    ports,
                    is_local,
                });
            }
        }
        found
    }
}

async fn lookup(host: &str, port: u16) -> Result<Vec<SocketAddr>, EndpointError> {
    match timeout(LOOKUP_TIMEOUT, lookup_host((host, port))).await {
        Ok(Ok(addresses)) => Ok(addresses.take(ADDRESSES_MAX).collect()),
        Ok(Err(error)) => Err(EndpointError::Unresolvable(error.to_string())),
        Err(_) => Err(EndpointError::Unresolvable(
            "the lookup timed out".to_owned(),
        )),
    }
}

/// Returns `true` if this machine has the address. Only then can a socket be bound to it.
fn is_local(ip: IpAddr) -> bool {
    UdpSocket::bind((ip.to_canonical(), 0)).is_ok()
}
