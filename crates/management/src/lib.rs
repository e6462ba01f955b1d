//! The services that a node offers to operators. Nothing here takes part in a client's request.
//!
//! | Service | Folder | Purpose |
//! |---|---|---|
//! | [`Observer`] | `observe` | Collects metrics and the cluster status |
//! | [`Backups`] | `backup` | Captures the cluster for a backup, restores one, and salvages stopped nodes |
//! | [`Administration`] | `administration` | Changes members, the placement, keys and the feature level |
//! | [`Monitor`] | `monitor` | Diagnoses the problems of all queues, and keeps their history |
//! | [`Inspector`] | `inspection` | Peeks at messages, and acts on the ones that an operator selects |
//!
//! A [`ManagedNode`] starts a node together with these services.

mod administration;
pub mod backup;
mod inspection;
pub mod monitor;
mod observe;
mod rpc;

use std::ops::Deref;
use std::sync::Arc;

use futures::future::BoxFuture;
use squorum_host::{Node, NodeParts};
use squorum_node::{NodeError, NodeOptions};
use tokio::sync::watch;

pub use self::administration::{
    Administration, AdministrationError, Assumptions, ClusterKeyInfo, ExposureReport,
    FewerReplicas, KeyOverview, KmsKeyUse, MessageScan, NeededKmsKeys, NodeKeys, PlacementError,
    RebalanceForecast, RecoveryError, ScrubOverview, Secret, Shortcoming, StopAnswer, StopDecision,
    StopMode, UpgradeError, certificate_finding,
};
pub use self::backup::Backups;
pub use self::inspection::{
    DeadLetterSource, GroupOverview, GroupPosition, GroupsOverview, IdStart, Inspector,
    MessageAddress, PartitionPlacement, Selection, SelectionResults, TextSearch,
};
pub use self::monitor::{Monitor, QueueMessages, QueueOverview, QueuesOverview};
pub use self::observe::{
    DeliveryCounts, EncryptionObservation, GroupObservation, LogObservation, MemberCounts,
    MessageTotals, NamedQueue, Observation, Observer, PlacementObservation, PushObservation,
    QueuesByName, ReplicaLag, ScheduleCounts,
};
use self::rpc::ManagementService;

/// A running node and its services for operators. It dereferences to the [`Node`].
#[derive(Debug)]
pub struct ManagedNode {
    node: Arc<Node>,
    pub administration: Arc<Administration>,
    pub backups: Backups,
    pub inspector: Inspector,
    pub monitor: Arc<Monitor>,
    pub observer: Observer,
}

impl ManagedNode {
    /// Starts a node as [`Node::start`] does.
    #[inline(never)]
    pub fn start(
        options: NodeOptions,
        parts: NodeParts,
        progress: watch::Sender<Option<String>>,
    ) -> BoxFuture<'static, Result<Arc<ManagedNode>, NodeError>> {
        Box::pin(async move {
            let service = Arc::new(ManagementService::default());
            let node = Node::start(options, parts, service.clone(), progress).await?;
            let node = Arc::new(ManagedNode::new(node));
            service.node.get_or_init(|| Arc::downgrade(&node));
            Ok(node)
        })
    }

    fn new(node: Arc<Node>) -> ManagedNode {
        let monitor = Arc::new(Monitor::new(Arc::clone(&node)));
        let administration = Arc::new(Administration {
            node: Arc::clone(&node),
            resource_scan: administration::ResourceScan::default(),
        });
        ManagedNode {
            backups: Backups::new(Arc::clone(&node), Arc::clone(&monitor)),
            inspector: Inspector {
                node: Arc::clone(&node),
            },
            observer: Observer {
                node: Arc::clone(&node),
                administration: Arc::clone(&administration),
                monitor: Arc::clone(&monitor),
            },
            administration,
            monitor,
            node,
        }
    }
}

impl Deref for ManagedNode {
    type Target = Node;

    fn deref(&self) -> &Node {
        &self.node
    }
}
