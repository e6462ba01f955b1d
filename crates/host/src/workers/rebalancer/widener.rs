//! Widens and narrows standard queues. This runs on the leader of the metadata group.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::ObservedMember;
use squorum_meta::command::PlacementChange;
use squorum_meta::plan::{ClusterLoad, PartitionLoad, ShardLoad, WidthChange, WidthTracker};
use squorum_meta::read;
use squorum_proto::decode_shard;
use squorum_types::{QueueId, ShardId};
use tokio::time::{Instant, sleep};

use super::observe::milliseconds;
use super::{observe, propose};
use crate::node::Node;

const INTERVAL: Duration = Duration::from_millis(500);
/// Maximum time that one observation stands for, in case this task was delayed.
const OBSERVATION_MAX: Duration = Duration::from_secs(2);
/// Number of queues that one round reads in search of wide ones.
const SCAN_STEP: usize = 256;

/// The progress of the search for queues that an earlier leader widened or a restore brought back.
enum Scan {
    After(Option<QueueId>),
    FinishedAt(Instant),
}

pub(in crate::workers) async fn run(node: Arc<Node>) {
    loop {
        lead(&node).await;
        sleep(INTERVAL).await;
    }
}

/// Runs for as long as this node is the leader.
async fn lead(node: &Node) {
    let (widen, narrow) = (node.rebalance.widen_after, node.rebalance.narrow_after);
    let mut tracker = WidthTracker::new(milliseconds(widen), milliseconds(narrow));
    let (mut scan, mut observed_at) = (Scan::After(None), Instant::now());
    while node.meta.group.leadership().leader == Some(node.members.node_id()) {
        scan = continue_scan(node, scan, &mut tracker);
        let elapsed = std::mem::replace(&mut observed_at, Instant::now()).elapsed();
        for change in plan(node, &mut tracker, elapsed.min(OBSERVATION_MAX)) {
            apply(node, change).await;
        }
        sleep(INTERVAL).await;
    }
}

fn continue_scan(node: &Node, scan: Scan, tracker: &mut WidthTracker) -> Scan {
    let after = match scan {
        Scan::After(after) => after,
        Scan::FinishedAt(at) if at.elapsed() >= node.rebalance.narrow_after => None,
        Scan::FinishedAt(_) => return scan,
    };
    // If the read fails, the next scan tries again.
    let queues = read::queues(&node.store, after, SCAN_STEP).unwrap_or_default();
    let wide = queues.iter().filter(|it| it.info.active_partitions() > 1);
    wide.for_each(|queue| tracker.track(queue.info.id));
    match queues.get(SCAN_STEP - 1) {
        Some(last) => Scan::After(Some(last.info.id)),
        None => Scan::FinishedAt(Instant::now()),
    }
}

fn plan(node: &Node, tracker: &mut WidthTracker, elapsed: Duration) -> Vec<WidthChange> {
    let (membership, members) = (node.members.membership.get(), node.members.observed());
    let (observed, loads) = (
        observe(&node.members, &members, node.rebalance),
        loads(&members),
    );
    let load = ClusterLoad::new(&membership.placement, &observed, &loads);
    let find = |queue| node.meta.live_queue(queue).ok().flatten();
    tracker.update(&load, milliseconds(elapsed), find)
}

async fn apply(
    node: &Node,
    WidthChange {
        queue,
        change,
        reason,
    }: WidthChange,
) {
    let (from, to) = (queue.active_partitions(), change.active_count);
    if propose(&node.meta, PlacementChange::SetPartitions(change)).await {
        let (queue, reason) = (queue.arn(), reason.name());
        tracing::info!(%queue, from, to, reason, "changed the number of active partitions");
    }
}

/// Returns the load of each shard that has had commands. Just after a change of leader, two nodes
/// may report one, and the higher load counts.
fn loads(members: &[ObservedMember]) -> BTreeMap<ShardId, ShardLoad> {
    let running = members.iter().filter(|member| member.is_alive);
    let reports = running.filter_map(|member| member.report.as_deref());
    let reported = reports.flat_map(|report| &report.load);
    let mut reported = Vec::from_iter(reported.filter(|load| load.commands_per_entry > 0));
    reported.sort_by_key(|load| load.busy_percent);
    let loads = reported.into_iter().filter_map(|load| {
        let partitions = load.partitions.iter().map(|it| {
            let (share_percent, bytes) = (it.share_percent, it.bytes);
            (
                QueueId(it.queue),
                PartitionLoad {
                    share_percent,
                    bytes,
                },
            )
        });
        let converted = ShardLoad {
            busy_percent: load.busy_percent,
            commands_per_entry: load.commands_per_entry,
            partitions: partitions.collect(),
        };
        Some((decode_shard(load.shard).ok()?, converted))
    });
    loads.collect()
}
