//! Prints the startup banner and notifies systemd when the node is ready.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use sd_notify::NotifyState;
use squorum_admin::AdminState;
use squorum_identities::AccessState;
use squorum_types::Region;

use crate::configuration::{Configuration, Switch};
use crate::output;

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long to wait for other nodes before telling systemd that the service has started anyway.
///
/// Some deployment tools start one node at a time, and wait for each service to start before moving
/// on to the next. If this node waited indefinitely for the other nodes, such a deployment would
/// deadlock.
const NOTIFY_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Debug)]
pub(crate) struct Banner {
    admin_address: SocketAddr,
    data_directory: PathBuf,
    console: Switch,
    /// The addresses at which other machines can reach the node.
    public_addresses: Vec<String>,
    /// The URL scheme to print, `http` or `https`.
    scheme: &'static str,
}

impl Banner {
    pub(crate) fn new(admin_address: SocketAddr, configuration: &Configuration) -> Banner {
        Banner {
            admin_address,
            data_directory: configuration.data_dir.clone(),
            console: configuration.console,
            public_addresses: Vec::from_iter(
                configuration.public_addresses().map(|it| it.to_string()),
            ),
            scheme: match configuration.require_tls && configuration.tls.is_some() {
                true => "https",
                false => "http",
            },
        }
    }

    /// Returns the URL at which a client on this machine can reach a port of the node.
    pub(crate) fn url(&self, address: SocketAddr) -> String {
        url(self.scheme, address)
    }

    /// Waits until the node is ready, then prints the banner and notifies systemd.
    pub(crate) async fn when_ready(self, state: AdminState) {
        let (mut waited, mut is_refusal_logged) = (Duration::ZERO, false);
        loop {
            let health = state.health();
            if let Some(running) = state.running().filter(|_| health.ready) {
                let access = running.node.access();
                output::print(&self.text(running.server.local_address(), access));
                notify_systemd(&[NotifyState::Ready, NotifyState::Status("serving")]);
                return;
            }
            let caught_up = state.running().filter(|it| it.node.health().ready);
            if !is_refusal_logged
                && let Some(refusal) = caught_up.and_then(|it| state.authentication.refusal(&it))
            {
                tracing::warn!("rejecting all clients, because {refusal}");
                is_refusal_logged = true;
            }
            if waited == NOTIFY_TIMEOUT {
                let reason = health.reason.unwrap_or_default();
                tracing::info!(reason, "the node is not ready yet");
                let status = format!("waiting: {reason}");
                notify_systemd(&[NotifyState::Ready, NotifyState::Status(&status)]);
            }
            if !state.is_loading() {
                waited += POLL_INTERVAL;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns the banner. Its last two lines are commands that the user can paste into a shell.
    fn text(&self, address: SocketAddr, access: AccessState) -> String {
        let (clients, credentials) = match access {
            AccessState::Closed => (
                "Authentication is enabled. To connect from this shell, fill in your \
                 access key and run:",
                "AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=…",
            ),
            AccessState::Open | AccessState::Prepared => (
                "Authentication is disabled, so any credentials work. To connect from this \
                 shell, run:",
                "AWS_ACCESS_KEY_ID=anything AWS_SECRET_ACCESS_KEY=anything",
            ),
        };
        let admin = self.url(self.admin_address);
        let console = match self.console {
            Switch::On => format!("Web console: {admin}/console/\n"),
            Switch::Off => String::new(),
        };
        let reach = match (self.public_addresses.join(" and "), access) {
            (addresses, _) if addresses.is_empty() => String::new(),
            (addresses, AccessState::Closed) => {
                format!("Other machines can connect to {addresses}.\n")
            }
            (addresses, _) => format!("Anyone who can reach {addresses} has full access.\n"),
        };
        format!(
            "Squorum is ready: SQS and SNS API at {address}, admin API at {admin}\n\
             {console}\
             Data directory: {}\n\
             {reach}\
             {clients}\n\
             export AWS_ENDPOINT_URL={address} AWS_DEFAULT_REGION={region}\n\
             export {credentials}\n",
            self.data_directory.display(),
            address = url(self.scheme, address),
            region = Region::DEFAULT,
        )
    }
}

/// Sends a status notification to systemd. Does nothing if the process is not a systemd service.
pub(crate) fn notify_systemd(states: &[NotifyState<'_>]) {
    if let Err(error) = sd_notify::notify(states) {
        tracing::warn!(%error, "could not send a status notification to systemd");
    }
}

/// Returns the URL at which a client on this machine can reach `address`.
fn url(scheme: &str, address: SocketAddr) -> String {
    let ip = address.ip();
    let is_localhost = SocketAddr::from(([127, 0, 0, 1], 0)).ip() == ip;
    match ip.is_unspecified() || is_localhost {
        true => format!("{scheme}://localhost:{}", address.port()),
        false => format!("{scheme}://{address}"),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn urls_are_reachable_from_this_machine() {
        for (address, expected) in [
            ("127.0.0.1:9324", "http://localhost:9324"),
            ("0.0.0.0:9324", "http://localhost:9324"),
            ("127.0.0.2:9324", "http://127.0.0.2:9324"),
            ("10.0.0.1:80", "http://10.0.0.1:80"),
            ("[fd00::1]:9324", "http://[fd00::1]:9324"),
        ] {
            assert_eq!(url("http", address.parse().unwrap()), expected);
        }
    }
}
