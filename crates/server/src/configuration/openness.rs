//! Decides, from the settings alone, what a node may expose without authentication.
//!
//! Whether a cluster requires authentication is replicated state, which a starting node cannot know.
//! The request pipeline therefore compares that state with [`Configuration::authentication_required`]
//! for every request.

use std::net::SocketAddr;

use squorum_client::paths::holds_node;
use squorum_pipeline::AuthenticationRequired;

use super::Configuration;

const CLUSTER_SECRET: &str = "set --cluster-secret-file (SQUORUM_CLUSTER_SECRET_FILE) to a copy of \
    the other nodes' file, or if they have none, run `squorum cluster-secret FILE` once and copy the \
    file to every node";

fn is_beyond_loopback(address: &SocketAddr) -> bool {
    !address.ip().to_canonical().is_loopback()
}

impl Configuration {
    /// Returns the addresses at which other machines can reach the SQS port or the admin port.
    pub(crate) fn public_addresses(&self) -> impl Iterator<Item = SocketAddr> {
        let listeners = self.ingress.listeners.iter().map(|it| it.address);
        (listeners.chain([self.admin_listen.address])).filter(is_beyond_loopback)
    }

    /// Returns the setting because of which the node serves clients only with authentication.
    pub(crate) fn authentication_required(&self) -> Option<AuthenticationRequired> {
        if self.allow_unauthenticated {
            None
        } else if self.root_credentials_file.is_some() {
            Some(AuthenticationRequired::RootCredentials)
        } else if let Some(address) = self.public_addresses().next() {
            Some(AuthenticationRequired::Listener(address))
        } else {
            let has_proxies = !self.ingress.trusted_proxies.is_empty();
            has_proxies.then_some(AuthenticationRequired::TrustedProxies)
        }
    }

    /// Fails if the node would create a cluster of its own that it could not serve.
    pub(crate) fn check_new_node(&self) -> anyhow::Result<()> {
        let is_new = self.seeds.is_empty() && !holds_node(&self.data_dir);
        let setting = match self.authentication_required().filter(|_| is_new) {
            Some(AuthenticationRequired::Listener(address)) => format!("listens on {address}"),
            Some(AuthenticationRequired::TrustedProxies) => "has trusted proxies".to_owned(),
            _ => return Ok(()),
        };
        anyhow::bail!(
            "a new node that {setting} needs authentication; set --root-credentials-file, or start \
             the node on localhost first and run `squorum secure`, or give anyone who can reach it \
             full access with --allow-unauthenticated (SQUORUM_ALLOW_UNAUTHENTICATED=true)"
        )
    }

    /// Fails if the peer port would let a stranger read or change the cluster's data.
    pub(super) fn check_peer_port(&self) -> anyhow::Result<()> {
        let is_protected =
            self.cluster_secret_file.is_some() || self.cluster_tls_directory.is_some();
        if self.seeds.is_empty() || is_protected {
            return Ok(());
        }
        anyhow::ensure!(
            self.root_credentials_file.is_none(),
            "a cluster with access keys must authenticate its nodes; {CLUSTER_SECRET}"
        );
        anyhow::ensure!(
            self.allow_unauthenticated || !is_beyond_loopback(&self.cluster_listen),
            "anyone who can reach the peer port at {} could read and change all data; \
             {CLUSTER_SECRET}. Only a cluster without access keys can instead accept this with \
             --allow-unauthenticated (SQUORUM_ALLOW_UNAUTHENTICATED=true)",
            self.cluster_listen
        );
        Ok(())
    }
}
