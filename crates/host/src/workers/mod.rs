//! The background tasks that run alongside the Raft groups.
//!
//! To add a task, write an async function that takes the node, and list it in [`spawn_all`]. It is
//! cancelled when the node stops, and [`squorum_cluster::tasks`] explains how it reports errors.
//!
//! Tasks run on every node, so a task for a leader must check its role. Leadership can change at
//! any time, so such a task must also tolerate repeating work that another node has started.

mod background_pacer;
mod checkpointer;
mod confirmer;
mod controller;
mod disk_manager;
mod key_rewrapper;
mod key_uses;
mod leadership_transfer;
mod leaderships;
mod level_upgrader;
mod membership;
mod principal_sweeper;
mod rebalancer;
mod replica_manager;
mod restore_follower;
mod service_keys;
mod session_closer;
mod shard_opener;
mod shard_restart;
mod tls_enforcer;
mod usage_refresher;
mod watchdog;

use std::sync::Arc;

use squorum_cluster::{Balancer, FitnessMonitor};
use squorum_node::carriers::Mover;
use squorum_node::repair::Scrubber;

pub(crate) use self::checkpointer::free_space_before_start;
pub(crate) use self::disk_manager::DiskManager;
use self::leaderships::NodeLeaderships;
pub use self::rebalancer::{changed_zones, observe};
pub(crate) use self::replica_manager::start_replica;
pub(crate) use self::service_keys::service_key;
pub use self::tls_enforcer::require_peer_tls;
pub(crate) use self::tls_enforcer::uses_tls_with_all_members;
pub(crate) use self::watchdog::SYNC_SLOW;
use crate::node::Node;

/// Starts the tasks of a node whose Raft groups are running. `is_restart` is `true` if an earlier
/// process has been a member of the cluster with this data directory.
pub(crate) fn spawn_all(running: &Arc<Node>, is_restart: bool) {
    let (tasks, node) = (&running.tasks, || Arc::clone(running));
    tasks.spawn("background-pacer", background_pacer::run(node()));
    tasks.spawn("checkpointer", checkpointer::run(node()));
    tasks.spawn("confirmer", confirmer::run(node()));
    tasks.spawn("controller", controller::run(node()));
    tasks.spawn("key-rewrapper", key_rewrapper::run(node()));
    tasks.spawn("key-use-recorder", key_uses::run(node()));
    tasks.spawn("kms-key-manager", service_keys::run(node()));
    tasks.spawn("level-upgrader", level_upgrader::run(node()));
    tasks.spawn("load-sampler", rebalancer::sampler::run(node()));
    tasks.spawn("membership", membership::run(node()));
    tasks.spawn("principal-sweeper", principal_sweeper::run(node()));
    tasks.spawn("rebalancer", rebalancer::run(node()));
    tasks.spawn("restore-follower", restore_follower::run(node()));
    tasks.spawn("shard-opener", shard_opener::run(node()));
    tasks.spawn("tls-enforcer", tls_enforcer::run(node()));
    tasks.spawn("usage-refresher", usage_refresher::run(node()));
    tasks.spawn("watchdog", watchdog::run(node()));
    tasks.spawn("widener", rebalancer::widener::run(node()));
    tasks.spawn_graceful("replica-manager", replica_manager::run(node()));
    if is_restart {
        tasks.spawn("session-closer", session_closer::run(node()));
    }
    spawn_from_lower_crates(running);
}

fn spawn_from_lower_crates(node: &Arc<Node>) {
    let (tasks, gateway) = (&node.tasks, || Arc::clone(&node.gateway));
    let monitor = FitnessMonitor {
        view: node.view.clone(),
        log: node.log.clone(),
        transport: Arc::clone(&node.parts.transport),
        source: Arc::clone(&node.members.reporter.source),
    };
    tasks.spawn("fitness-monitor", monitor.run());
    let balancer = Balancer {
        membership: node.membership.clone(),
        view: node.view.clone(),
        clocks: node.parts.clocks.clone(),
        leaderships: NodeLeaderships(Arc::clone(node)),
    };
    tasks.spawn("balancer", balancer.run());
    let scrubber = Scrubber {
        gateway: gateway(),
        members: node.members.clone(),
        formats: node.parts.formats.clone(),
    };
    tasks.spawn("scrubber", scrubber.run());
    tasks.spawn("repairer", gateway().run_repairer());
    tasks.spawn("mover", Mover { gateway: gateway() }.run());
    tasks.spawn("move-pacer", Arc::clone(&node.disks).pace_moves());
}
