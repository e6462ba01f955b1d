//! Starts a complete node on a simulated machine.

use std::error::Error;
use std::sync::Arc;

use futures::StreamExt;
use squorum_consensus::ApplyOn;
use squorum_host::NodeParts;
use squorum_management::ManagedNode;
use squorum_node::{Disk, DiskSpace, NodeOptions};
use squorum_types::Random;
use tokio::sync::watch;

use crate::machine::{Machine, Process, write_log};
use crate::world::{SimDialer, address_of, listen, node_names};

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

/// Returns the options for the next start of a machine's node. The first `seeds` machines bootstrap
/// the cluster.
pub(crate) fn options(machine: &Machine, seeds: usize, shard_count: u16) -> NodeOptions {
    NodeOptions {
        seeds: node_names(seeds).iter().copied().map(address_of).collect(),
        advertise: address_of(machine.name),
        replaces: machine.replaces(),
        incarnation: Some(machine.next_incarnation()),
        shard_count,
        apply_on: ApplyOn::Caller,
        ..NodeOptions::new(machine.node_id(), machine.scratch())
    }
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
pub(crate) async fn start_unready(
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
