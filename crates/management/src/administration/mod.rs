//! Administrative operations on a node, and the status findings about its security and disks.

mod access;
mod cluster_keys;
mod data_key_scan;
mod departure;
mod disks;
mod encryption;
mod exposure;
mod guard;
mod keys;
mod kms_findings;
mod kms_keys;
mod members;
mod placement;
mod recovery;
mod resource_findings;
mod resource_scan;
mod scrub;
mod stop;
mod upgrade;

use std::sync::Arc;

use squorum_host::Node;

pub(crate) use self::access::access_finding;
pub use self::cluster_keys::ClusterKeyInfo;
pub use self::encryption::certificate_finding;
pub use self::exposure::{ExposureReport, Secret};
pub use self::keys::{KeyOverview, NodeKeys};
pub use self::kms_keys::{KmsKeyUse, MessageScan, NeededKmsKeys};
pub use self::members::{AdministrationError, FewerReplicas};
pub use self::placement::{Assumptions, PlacementError, RebalanceForecast};
pub use self::recovery::RecoveryError;
pub(crate) use self::resource_scan::ResourceScan;
pub use self::scrub::ScrubOverview;
pub use self::stop::{Shortcoming, StopAnswer, StopDecision, StopMode};
pub use self::upgrade::UpgradeError;

/// Changes the members, the placement, the keys and the feature level of the cluster.
#[derive(Debug)]
pub struct Administration {
    pub(crate) node: Arc<Node>,
    pub(crate) resource_scan: ResourceScan,
}
