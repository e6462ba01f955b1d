//! The components that exist only while the node is running.

use std::sync::Arc;

use http::{HeaderName, HeaderValue};
use squorum_admin_api::identity::{IDENTITY_HEADER, NodeIdentity};
use squorum_aws::{AdminEndpoint, Server, ServerHandle};
use squorum_management::ManagedNode;
use squorum_pipeline::Pipeline;
use squorum_schedules::Targets;

/// Handles to the components that exist only while the node is running.
#[derive(Clone, Debug)]
pub struct Running {
    pub node: Arc<ManagedNode>,
    pub server: ServerHandle,
    pub aws: AdminEndpoint,
    pub pipeline: Arc<Pipeline>,
    pub(crate) schedule_targets: Arc<dyn Targets>,
    /// The header of the liveness check, which identifies the node's cluster.
    pub identity: (HeaderName, HeaderValue),
}

impl Running {
    pub fn new(
        node: Arc<ManagedNode>,
        server: &Server,
        pipeline: Arc<Pipeline>,
        admin_port: u16,
        public_url: Option<String>,
    ) -> Running {
        let identity = NodeIdentity {
            cluster: format!("{:.12}", node.backups.cluster_id().to_string()),
            sqs_port: server.handle().local_address().port(),
            admin_port,
            public_url,
        };
        let identity = HeaderValue::try_from(serde_json::json!(identity).to_string());
        let identity = identity.expect("a public URL should have no control characters");
        Running {
            node,
            server: server.handle(),
            aws: server.admin_endpoint(),
            pipeline,
            schedule_targets: server.schedule_targets(),
            identity: (HeaderName::from_static(IDENTITY_HEADER), identity),
        }
    }
}
