//! The components that exist only while the node is running.

use std::sync::Arc;

use squorum_aws::{AdminEndpoint, Server, ServerHandle};
use squorum_management::ManagedNode;
use squorum_pipeline::Pipeline;

/// Handles to the components that exist only while the node is running.
#[derive(Clone, Debug)]
pub struct Running {
    pub node: Arc<ManagedNode>,
    pub server: ServerHandle,
    pub aws: AdminEndpoint,
    pub pipeline: Arc<Pipeline>,
}

impl Running {
    pub fn new(node: Arc<ManagedNode>, server: &Server, pipeline: Arc<Pipeline>) -> Running {
        Running {
            node,
            server: server.handle(),
            aws: server.admin_endpoint(),
            pipeline,
        }
    }
}
