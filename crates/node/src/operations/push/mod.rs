//! Implements the traits through which `squorum-push` and the API front end reach this node in order
//! to make outgoing calls, and resolves the hosts of those calls.

mod drops;
mod reports;

use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures::FutureExt;
use futures::future::select_all;
use parking_lot::Mutex;
use squorum_functions::address::{self, MemberAddresses};
use squorum_functions::{Activity, Assignment, EndpointError, PushHost, PushService, PushSettings};
use squorum_identities::Identities;
use squorum_proto::push::DropReport;
use squorum_records::RecordError;
use squorum_schedules::ScheduleMetrics;
use squorum_types::service::{QueueInfo, ServiceError};
use tokio::net::lookup_host;
use tokio::sync::watch;
use tokio::time::timeout;

use self::drops::Drops;
use crate::operations::Gateway;

/// Maximum time between checks of the assignment. No notification is sent for some changes, such as
/// the end of a network partition.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(4);
const ADDRESSES_MAX: usize = 16;

/// The settings and statistics of this node's outgoing calls.
pub(crate) struct PushState {
    settings: Arc<PushSettings>,
    settings_digest: u64,
    activity: Activity,
    drops: Mutex<Drops>,
    pub(super) schedules: ScheduleMetrics,
}

impl PushState {
    pub(crate) fn new(settings: Arc<PushSettings>) -> PushState {
        PushState {
            settings_digest: settings.digest(),
            settings,
            activity: Activity::default(),
            drops: Mutex::default(),
            schedules: ScheduleMetrics::default(),
        }
    }
}

#[async_trait]
impl PushService for Gateway {
    fn push_settings(&self) -> &PushSettings {
        &self.push.settings
    }

    async fn resolve_endpoint(
        &self,
        host: &str,
        port: u16,
    ) -> Result<Vec<SocketAddr>, EndpointError> {
        self.checked_addresses(host, port).await
    }
}

#[async_trait]
impl PushHost for Gateway {
    fn push_activity(&self) -> &Activity {
        &self.push.activity
    }

    fn recent_drops(&self) -> Vec<DropReport> {
        self.local_drops(usize::MAX)
    }

    fn continue_drops(&self, drops: DropReport) {
        let now = self.node.meta.wall();
        self.push.drops.lock().resume(drops, now);
    }

    async fn next_assignment(&self, seen: &Assignment) -> Assignment {
        let (meta, shards) = (&self.node.meta, &self.node.shards);
        loop {
            let replicas = shards.replicas().into_iter();
            let leaderships = replicas.map(|replica| replica.group.watch_leadership());
            let mut leaderships =
                Vec::from_iter(leaderships.chain([meta.group.watch_leadership()]));
            leaderships
                .iter_mut()
                .for_each(watch::Receiver::mark_unchanged);
            let applied = meta.next_applied();
            let assignment = self.assignment();
            if assignment != *seen {
                return assignment;
            }
            let changes = leaderships.iter_mut().map(|it| it.changed().boxed());
            tokio::select! {
                biased;
                () = applied => {}
                // The channel is closed when its group stops, which disables this branch.
                (Ok(()), ..) = select_all(changes) => {}
                () = tokio::time::sleep(RECHECK_INTERVAL) => {}
            }
        }
    }

    async fn wait_for_messages(&self, queue: &QueueInfo) -> Result<(), ServiceError> {
        self.wait_until_deliverable(queue).await
    }

    async fn wait_for_recent_records(&self) -> Result<(), RecordError> {
        self.node.records.access().await.map(drop)
    }
}

impl Gateway {
    fn assignment(&self) -> Assignment {
        let is_active = !self.node.view.is_cut_off();
        let (meta, shards) = (&self.node.meta, &self.node.shards);
        let leads_metadata = is_active && meta.group.leadership().ready_to_serve;
        // The leader of the metadata group stands in for a shard that has lost its majority, because
        // the jobs of that shard mostly read queues on other shards.
        let terms = shards.iter().map(|shard| match shard.is_available() {
            true => {
                let leadership = shard.replica()?.group.leadership();
                (is_active && leadership.ready_to_serve).then_some(leadership.term)
            }
            false => leads_metadata.then_some(0),
        });
        Assignment {
            metadata_version: meta.group.applied_index().unwrap_or_default(),
            leads_metadata,
            shard_terms: terms.collect(),
        }
    }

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
        let membership = self.node.membership.get();
        for member in &membership.members {
            let Some((host, peer_port)) = member.address.rsplit_once(':') else {
                continue;
            };
            // Assume that a member that has not reported its ports uses the same ones as this node.
            let report = self.node.view.report(member.node);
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
