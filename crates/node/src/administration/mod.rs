//! Administrative operations on a node, and the status findings about its security and disks.

mod access;
mod cluster_keys;
mod data_key_scan;
mod departure;
mod disks;
mod encryption;
mod exposure;
mod keys;
mod kms_findings;
mod kms_keys;
mod members;
mod placement;
mod recovery;
mod upgrade;

pub(crate) use self::access::access_finding;
pub use self::cluster_keys::ClusterKeyInfo;
pub(crate) use self::data_key_scan::DataKeyScanner;
pub use self::encryption::certificate_finding;
pub use self::exposure::{ExposureReport, Secret};
pub use self::keys::{KeyOverview, NodeKeys};
pub use self::kms_keys::{KmsKeyUse, MessageScan, NeededKmsKeys};
pub use self::members::AdministrationError;
pub use self::placement::{Assumptions, PlacementError, RebalanceForecast};
pub use self::recovery::RecoveryError;
pub use self::upgrade::UpgradeError;
