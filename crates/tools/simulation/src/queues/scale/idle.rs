//! Measures the traffic between the nodes of a balanced cluster that has no clients.

use squorum_meta::ReplicationFactor;

use super::fault_free;
use super::operator::sleep_ms;
use crate::Trace;
use crate::queues::layout::Layout;
use crate::report::Report;
use crate::world::traffic;

/// The time in which each of 50 nodes polls every other member at least once.
const POLL_CYCLE_SECONDS: u64 = 10;

/// Bootstraps a cluster of `nodes` nodes in three zones, and reports its idle traffic.
pub fn run(seed: u64, nodes: usize, trace: Trace) -> Report {
    let layout = Layout {
        machines: nodes,
        bootstrap_nodes: nodes,
        replication_factor: ReplicationFactor::Three,
        zones: 3,
        replicas_per_node: None,
        scales_session_limit: false,
    };
    let run = fault_free::run(seed, layout, &trace, async |_| {
        // The first cycle still distributes the changes that the bootstrap has made.
        sleep_ms(POLL_CYCLE_SECONDS * 1_000).await;
        traffic::reset();
        sleep_ms(POLL_CYCLE_SECONDS * 1_000).await;
        Ok(())
    });
    let (messages, bytes) = traffic::totals();
    let membership = run.control.membership();
    let shards = membership.placement.shard_count();
    let stats = vec![
        ("shards", shards.into()),
        ("messages per second", messages / POLL_CYCLE_SECONDS),
        ("bytes per second", bytes / POLL_CYCLE_SECONDS),
    ];
    Report::new(seed, &trace, run.simulated_ms, run.violations, stats)
}
