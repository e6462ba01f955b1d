//! The header by which the commands recognize the ports of one cluster.

use serde::{Deserialize, Serialize};

/// The liveness check, which both ports serve without authentication.
pub const LIVE_PATH: &str = "/health/live";

/// The response header of [`LIVE_PATH`] that holds a [`NodeIdentity`] as JSON. A node omits it while
/// it is starting.
pub const IDENTITY_HEADER: &str = "x-squorum-node";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeIdentity {
    /// The first twelve digits of the cluster ID.
    pub cluster: String,
    /// The ports on which the node listens. A container or a proxy may publish them as other ports.
    pub sqs_port: u16,
    pub admin_port: u16,
    /// The node's `--public-url`, with which its queue URLs start.
    pub public_url: Option<String>,
}
