//! Adjusts the rate of this node's background work to the latency of all members' clients.

use std::sync::Arc;

use tokio::time::sleep;

use crate::node::Node;

pub(super) async fn run(node: Arc<Node>) {
    loop {
        sleep(squorum_shares::INTERVAL).await;
        let mut others = node.view.alive();
        others.remove(&node.view.node());
        let latencies = others.into_iter();
        let latencies = latencies.filter_map(|it| node.view.report(it)?.client_latency);
        node.pacer.adjust(Vec::from_iter(latencies));
    }
}
