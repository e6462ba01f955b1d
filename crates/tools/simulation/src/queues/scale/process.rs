//! Runs a node that also reports on its replicas.

use std::sync::Arc;
use std::time::Duration;

use squorum_management::ManagedNode;
use squorum_node::NodeError;

use super::control::Control;
use crate::machine::Machine;
use crate::queues::{Shared, node};

/// Interval at which a node reports its leaders. Followers remember the leader of their term, so
/// even a brief leadership is normally seen.
const REPORT_INTERVAL: Duration = Duration::from_millis(10);

/// Runs the node until the simulation kills its process.
pub(super) async fn run(machine: Machine, shared: Shared, control: Control) -> turmoil::Result {
    let feature_level = shared.versions.start(machine.number());
    let node = match node::start(&machine, &shared, feature_level).await {
        // A drained node may restart before the operator has turned it off.
        Err(error)
            if matches!(error.downcast_ref(), Some(NodeError::Removed(_)))
                && !shared.gateways.contains(machine.number()) =>
        {
            std::future::pending().await
        }
        started => started?,
    };
    tokio::spawn(report(node.clone(), machine.number(), control));
    node::serve(node, &machine, &shared).await
}

async fn report(node: Arc<ManagedNode>, machine: usize, control: Control) {
    let mut reported = Vec::new();
    loop {
        let replicas = node.leaderships();
        if replicas != reported {
            control.record_replicas(machine, &replicas);
            reported = replicas;
        }
        tokio::time::sleep(REPORT_INTERVAL).await;
    }
}
