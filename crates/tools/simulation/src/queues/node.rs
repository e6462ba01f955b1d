//! Runs a node with the settings that the plan selects.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use squorum_management::ManagedNode;
use squorum_meta::MEMBERS_MAX;
use squorum_node::{CheckpointOptions, NodeOptions, RebalanceOptions};
use squorum_types::FEATURE_LEVEL;

use super::push::{self, PushPlan};
use super::{SHARDS, Shared};
use crate::environment::elapsed_ms;
use crate::machine::Machine;
use crate::node::{options, start_process};
use crate::world::SimDialer;

const CHECKPOINT_LOG_BYTES: u64 = 64 << 10;
/// This is short enough for the longer faults to outlast it.
const CONFIRMATION_WAIT_MS: u64 = 2_000;

/// Runs the node until the simulation kills its process.
pub(super) async fn run(machine: Machine, shared: Shared) -> turmoil::Result {
    let feature_level = shared.versions.start(machine.number());
    let node = start(&machine, &shared, feature_level).await?;
    serve(node, &machine, &shared).await
}

/// Serves the calls of the clients.
pub(super) async fn serve(
    node: Arc<ManagedNode>,
    machine: &Machine,
    shared: &Shared,
) -> turmoil::Result {
    push::start_runner(&node, shared, machine.number());
    shared.cluster.serve(node, machine.number()).await
}

/// Runs a node from a copy of a member's disks, until the simulation kills it. The cluster is
/// expected to reject this node during startup.
pub(super) async fn run_copy(machine: Machine, shared: Shared) -> turmoil::Result {
    let _node = start(&machine, &shared, FEATURE_LEVEL).await;
    std::future::pending().await
}

pub(super) async fn start(
    machine: &Machine,
    shared: &Shared,
    feature_level: u32,
) -> Result<Arc<ManagedNode>, Box<dyn Error>> {
    let process = machine.boot()?;
    let push = shared.plan.push.as_ref().map(PushPlan::settings);
    let layout = shared.plan.layout;
    let mut options = NodeOptions {
        replication_factor: Some(layout.replication_factor),
        zone: layout.zone(machine.number()),
        // The delays are short enough for the longer faults to trigger repairs.
        rebalance: RebalanceOptions {
            replace_after: Duration::from_secs(4),
            widen_after: Duration::from_secs(2),
            narrow_after: Duration::from_secs(5),
            replicas_per_node: layout.replicas_per_node,
        },
        feature_level,
        checkpoint: CheckpointOptions {
            log_bytes: CHECKPOINT_LOG_BYTES,
            interval: shared.plan.checkpoint_interval,
            log_bytes_kept: shared.plan.log_bytes_kept,
        },
        push: Arc::new(push.unwrap_or_default()),
        ..options(machine, layout.bootstrap_nodes, SHARDS)
    };
    options.limits.confirmation_wait_ms = CONFIRMATION_WAIT_MS;
    if options.incarnation.is_some_and(|it| it.boot_count > 1) {
        shared.recorder.lock().restarts_ms.push(elapsed_ms());
        shared.push.lock().record_restart();
    }
    if layout.scales_session_limit {
        options.limits.sessions_max = options.limits.sessions_max * layout.machines / MEMBERS_MAX;
    }
    if let Some(bytes) = shared.plan.moved_bytes_max {
        options.limits.moved_bytes_max = bytes;
    }
    start_process(machine, process, options, SimDialer::default()).await
}
