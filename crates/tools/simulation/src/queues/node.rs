//! Runs a complete node on a simulated machine.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use squorum_consensus::ApplyOn;
use squorum_host::NodeParts;
use squorum_management::ManagedNode;
use squorum_meta::MEMBERS_MAX;
use squorum_node::{CheckpointOptions, Disk, DiskSpace, NodeOptions, RebalanceOptions};
use squorum_types::{FEATURE_LEVEL, Random};
use tokio::sync::watch;

use super::push::{self, PushPlan};
use super::{SHARDS, Shared, call};
use crate::environment::elapsed_ms;
use crate::machine::{Machine, Process, write_log};
use crate::world::{SimDialer, address_of, listen, node_names};

const CHECKPOINT_LOG_BYTES: u64 = 64 << 10;
/// This is short enough for the longer faults to outlast it.
const CONFIRMATION_WAIT_MS: u64 = 2_000;

/// Reports the free space on the simulated log disk, which the node gossips to other members.
struct LogDisk(Machine);

impl Disk for LogDisk {
    fn space(&self) -> Option<DiskSpace> {
        let space = self.0.disk_space()?;
        Some(DiskSpace {
            free_bytes: space.free_bytes,
            total_bytes: space.total_bytes,
        })
    }
}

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
    let mut calls = shared.endpoints[machine.number()].open();
    while let Some(call) = calls.recv().await {
        tokio::spawn(call::serve(node.clone(), call));
    }
    Ok(())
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
    let seeds = node_names(layout.bootstrap_nodes).iter().copied();
    let incarnation = machine.next_incarnation();
    let mut options = NodeOptions {
        seeds: seeds.map(address_of).collect(),
        advertise: address_of(machine.name),
        replaces: machine.replaces(),
        incarnation: Some(incarnation),
        shard_count: SHARDS,
        replication_factor: Some(layout.replication_factor),
        zone: layout.zone(machine.number()),
        // The delays are short enough for the longer faults to trigger repairs.
        rebalance: RebalanceOptions {
            replace_after: Duration::from_secs(4),
            widen_after: Duration::from_secs(2),
            narrow_after: Duration::from_secs(5),
            replicas_per_node: layout.replicas_per_node,
        },
        apply_on: ApplyOn::Caller,
        feature_level,
        checkpoint: CheckpointOptions {
            log_bytes: CHECKPOINT_LOG_BYTES,
            interval: shared.plan.checkpoint_interval,
            log_bytes_kept: shared.plan.log_bytes_kept,
        },
        push: Arc::new(push.unwrap_or_default()),
        ..NodeOptions::new(machine.node_id(), machine.scratch())
    };
    options.limits.confirmation_wait_ms = CONFIRMATION_WAIT_MS;
    if incarnation.boot_count > 1 {
        shared
            .recorder
            .record(|it| it.restarts_ms.push(elapsed_ms()));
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

/// Starts a node on a machine that has just booted, and waits until it would serve clients.
pub(crate) async fn start_process(
    machine: &Machine,
    process: Process,
    options: NodeOptions,
    dialer: SimDialer,
) -> Result<Arc<ManagedNode>, Box<dyn Error>> {
    let node = start_unready(machine, process, options, dialer).await?;
    node.wait_for_shards().await;
    Ok(node)
}

/// Like [`start_process`], but returns before the shards have their feature level.
pub(super) async fn start_unready(
    machine: &Machine,
    mut process: Process,
    options: NodeOptions,
    dialer: SimDialer,
) -> Result<Arc<ManagedNode>, Box<dyn Error>> {
    let writer_random = Random::new(process.random.next_u64());
    tokio::spawn(write_log(
        process.stepper,
        process.slow_syncs,
        writer_random,
    ));
    let on_fatal = {
        let machine = machine.clone();
        Arc::new(move |reason| machine.fail(reason))
    };
    let parts = NodeParts {
        store: process.store,
        log: process.log,
        clock: Arc::new(machine.clock.clone()),
        entropy: process.entropy,
        dialer: Arc::new(dialer),
        incoming: listen().await?.boxed(),
        disk: Arc::new(LogDisk(machine.clone())),
        on_fatal,
    };
    let (progress, _progress) = watch::channel(None);
    Ok(ManagedNode::start(options, parts, progress).await?)
}
