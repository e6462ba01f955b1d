//! The state that all client operations share, and the traits that the gateway implements by
//! delegating to it.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use async_trait::async_trait;
use bytes::Bytes;
use squorum_identities::{Access, Credential, CredentialError, Identities};
use squorum_records::{Change, ChangeError, RecordError, RecordKey, Records};
use squorum_types::{Entropy, TimeLimits, Timestamp};
use tokio::sync::watch;
use tokio::time::Instant;

use super::limits::Limits;
use super::push::PushState;
use super::receive::{ReadinessTrust, Turns};
use crate::options::NodeOptions;
use crate::subsystems::Subsystems;

/// Executes the requests of the clients that are connected to this node.
///
/// The gateway implements [`QueueService`](squorum_types::service::QueueService) on top of the
/// metadata group and the shards. It can serve any request, regardless of which nodes are leaders.
pub struct Gateway {
    pub(crate) node: Arc<Subsystems>,
    pub(super) limits: Limits,
    pub(super) push: PushState,
    /// A round-robin counter that spreads sends over partitions that are equally suitable.
    pub(super) rotation: AtomicU64,
    pub(super) turns: Turns,
    pub(super) readiness_trust: ReadinessTrust,
    /// Has an additional reference for each queue that this node is creating.
    pub(super) creations: Arc<()>,
    /// Whether the node is about to shut down. Long polls then return instead of waiting.
    pub(super) draining: watch::Sender<bool>,
}

impl fmt::Debug for Gateway {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Gateway")
            .field("cluster", &self.node.cluster_id)
            .finish_non_exhaustive()
    }
}

#[async_trait]
impl Records for Gateway {
    fn read(&self, key: &RecordKey) -> Result<Option<(u64, Bytes)>, RecordError> {
        self.node.records.read(key)
    }

    fn scan(
        &self,
        prefix: &RecordKey,
        after: Option<&RecordKey>,
        count_max: usize,
    ) -> Result<Vec<(u64, Bytes)>, RecordError> {
        self.node.records.scan(prefix, after, count_max)
    }

    async fn commit(&self, change: Change) -> Result<(), ChangeError> {
        self.node.records.commit(change).await
    }

    fn feature_level(&self) -> u32 {
        self.node.records.feature_level()
    }

    fn now(&self) -> Timestamp {
        self.node.records.now()
    }

    fn entropy(&self) -> &dyn Entropy {
        self.node.records.entropy()
    }
}

#[async_trait]
impl Identities for Gateway {
    async fn access(&self) -> Result<Access, RecordError> {
        self.node.records.access().await
    }

    fn access_now(&self) -> Result<Access, RecordError> {
        self.node.records.access_now()
    }

    fn has_master_key(&self) -> bool {
        self.node.records.has_master_key()
    }

    fn credential(
        &self,
        access_key_id: &str,
        token: Option<&str>,
    ) -> Result<Arc<Credential>, CredentialError> {
        self.node.records.credential(access_key_id, token)
    }
}

impl Gateway {
    pub fn new(node: Arc<Subsystems>, options: &NodeOptions) -> Gateway {
        Gateway {
            node,
            limits: Limits::new(options),
            push: PushState::new(Arc::clone(&options.push)),
            rotation: AtomicU64::default(),
            turns: Turns::default(),
            readiness_trust: ReadinessTrust::default(),
            creations: Arc::default(),
            draining: watch::Sender::default(),
        }
    }

    /// Ends all waiting long polls, and keeps later ones from waiting.
    pub fn drain(&self) {
        self.draining.send_replace(true);
    }

    pub fn is_draining(&self) -> bool {
        *self.draining.borrow()
    }

    pub fn time_limits(&self) -> TimeLimits {
        self.node.view.limits()
    }

    /// Returns the time at which a request that starts now fails.
    pub fn request_deadline(&self) -> Instant {
        Instant::now() + self.time_limits().request()
    }
}
