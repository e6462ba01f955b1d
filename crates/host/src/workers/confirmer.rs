//! Keeps confirming that the local metadata replica is up to date, so that access revoked through
//! another node is also revoked on this node.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::tasks::debug_on_error;
use tokio::time::{MissedTickBehavior, interval};

use crate::node::Node;

/// Requests may only be authorized with metadata that is at most one second old.
const INTERVAL: Duration = Duration::from_millis(250);

pub(super) async fn run(node: Arc<Node>) {
    let mut ticks = interval(INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let confirmed = node.meta.confirm_by_lease().await;
        debug_on_error("could not confirm that the metadata is current", confirmed);
    }
}
