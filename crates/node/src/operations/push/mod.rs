//! Implements the traits through which `squorum-push` and the API front end reach this node in order
//! to make outgoing calls.

mod drops;
mod endpoints;
mod reports;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures::FutureExt;
use futures::future::select_all;
use parking_lot::Mutex;
use squorum_functions::{Activity, Assignment, EndpointError, PushHost, PushService, PushSettings};
use squorum_identities::Identities;
use squorum_records::RecordError;
use squorum_types::service::{QueueInfo, ServiceError};
use tokio::sync::watch;

use self::drops::Drops;
use crate::operations::Gateway;

/// Maximum time between checks of the assignment. No notification is sent for some changes, such as
/// the end of a network partition.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The settings and statistics of this node's outgoing calls.
pub(crate) struct PushState {
    settings: Arc<PushSettings>,
    settings_digest: u64,
    activity: Activity,
    pub(super) drops: Mutex<Drops>,
}

impl PushState {
    pub(crate) fn new(settings: Arc<PushSettings>) -> PushState {
        PushState {
            settings_digest: settings.digest(),
            settings,
            activity: Activity::default(),
            drops: Mutex::default(),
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

    async fn next_assignment(&self, seen: &Assignment) -> Assignment {
        let (meta, shards) = (&self.groups.meta, &self.groups.shards);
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
        self.records.access().await.map(drop)
    }
}

impl Gateway {
    fn assignment(&self) -> Assignment {
        let is_active = !self.cluster.view.is_cut_off();
        let (meta, shards) = (&self.groups.meta, &self.groups.shards);
        let leads_metadata = is_active && meta.group.leadership().ready_to_serve;
        // The leader of the metadata group stands in for a shard that has lost its majority, because
        // the jobs of that shard mostly read queues on other shards.
        let leads = shards.iter().map(|shard| match shard.is_available() {
            true => shard
                .replica()
                .is_some_and(|it| it.group.leadership().ready_to_serve),
            false => leads_metadata,
        });
        Assignment {
            metadata_version: meta.group.applied_index().unwrap_or_default(),
            leads_metadata,
            leads_shard: leads.map(|leads| is_active && leads).collect(),
        }
    }
}
