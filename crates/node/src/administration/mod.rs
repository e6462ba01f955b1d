//! What operators ask of a node, beside how it is.

mod access;
mod disks;
mod encryption;
mod keys;
mod kms_findings;
mod kms_keys;
mod members;
mod upgrade;

pub(crate) use self::access::access_finding;
pub use self::encryption::certificate_finding;
pub use self::keys::{KeyOverview, NodeKeys};
pub use self::kms_keys::{KmsKeyUse, MessageScan, NeededKmsKeys};
pub use self::members::AdministrationError;
pub use self::upgrade::UpgradeError;
