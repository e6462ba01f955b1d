use std::net::SocketAddr;

use async_trait::async_trait;
use squorum_proto::push::DropReport;
use squorum_records::RecordError;
use squorum_schedules::ScheduleStore;
use squorum_types::service::{Messages, QueueInfo, ServiceError};
use thiserror::Error;
use twox_hash::XxHash3_64;

use crate::{Activity, PushSettings};

/// The operations that the API front end needs in order to validate mappings and subscriptions.
#[async_trait]
pub trait PushService: Send + Sync + 'static {
    fn push_settings(&self) -> &PushSettings;

    /// Resolves the host of a subscription's URL, and applies the [address rules](crate::address)
    /// to the result. A caller must connect to the returned addresses without resolving the name
    /// again.
    async fn resolve_endpoint(
        &self,
        host: &str,
        port: u16,
    ) -> Result<Vec<SocketAddr>, EndpointError>;
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum EndpointError {
    #[error("cannot resolve the host name: {0}")]
    Unresolvable(String),
    #[error("{address} is {reason}")]
    Forbidden {
        address: SocketAddr,
        reason: &'static str,
    },
}

/// The operations that the runner of mappings, subscriptions and schedules needs from its node.
#[async_trait]
pub trait PushHost: PushService + Messages + ScheduleStore {
    fn push_activity(&self) -> &Activity;

    /// Returns this node's recent drops, sorted by subscription.
    fn recent_drops(&self) -> Vec<DropReport>;

    /// Continues the count of a subscription's previous runner, unless this node has a newer one.
    fn continue_drops(&self, drops: DropReport);

    /// Waits until the assignment differs from `seen`, and returns the new one.
    async fn next_assignment(&self, seen: &Assignment) -> Assignment;

    /// Waits until a receive from the queue would probably return messages. Waiting receives
    /// nothing and costs no CPU time.
    async fn wait_for_messages(&self, queue: &QueueInfo) -> Result<(), ServiceError>;

    /// Waits until this node's records are as recent as they must be to authorize a request.
    async fn wait_for_recent_records(&self) -> Result<(), RecordError>;
}

/// The state of the cluster that determines which jobs a node runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Assignment {
    /// A number that changes whenever a queue or a record changes.
    pub metadata_version: u64,
    /// Whether this node leads the metadata group.
    pub leads_metadata: bool,
    /// For each shard, the Raft term in which this node leads it. The term is 0 if the node only
    /// stands in for the leader.
    pub shard_terms: Vec<Option<u64>>,
}

impl Assignment {
    /// Returns the term if this node is the runner for `key`, which is the name of a function or the
    /// ARN of a subscription. All nodes must choose the same shard, so the hash must never change.
    pub fn runner_term(&self, key: &str) -> Option<u64> {
        let hash = XxHash3_64::oneshot(key.as_bytes());
        self.shard_terms[hash.checked_rem(self.shard_terms.len() as u64)? as usize]
    }
}
