//! Widens and narrows standard queues. This runs on the leader of the metadata group.

use std::collections::BTreeMap;
use std::time::Duration;

use squorum_cluster::{ClusterPeers, ObservedMember, stopped};
use squorum_meta::command::PlacementChange;
use squorum_meta::plan::{ClusterLoad, PartitionLoad, ShardLoad, WidthChange, WidthTracker};
use squorum_meta::read;
use squorum_node::options::RebalanceOptions;
use squorum_node::proposals::MetaHandle;
use squorum_proto::decode_shard;
use squorum_store::StateStore;
use squorum_types::{QueueId, ShardId};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::observe::milliseconds;
use super::{observe, propose};

const INTERVAL: Duration = Duration::from_millis(500);
/// Maximum time that one observation stands for, in case this task was delayed.
const OBSERVATION_MAX: Duration = Duration::from_secs(2);
/// Number of queues that one round reads in search of wide ones.
const SCAN_STEP: usize = 256;

pub(crate) struct Widener {
    pub(crate) meta: MetaHandle,
    pub(crate) store: StateStore,
    pub(crate) members: ClusterPeers,
    pub(crate) options: RebalanceOptions,
}

/// The progress of the search for queues that an earlier leader widened or a restore brought back.
enum Scan {
    After(Option<QueueId>),
    FinishedAt(Instant),
}

impl Widener {
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let work = async {
            loop {
                self.lead().await;
                sleep(INTERVAL).await;
            }
        };
        tokio::select! {
            () = work => {}
            () = stopped(&mut shutdown) => {}
        }
    }

    /// Runs for as long as this node is the leader.
    async fn lead(&self) {
        let (widen, narrow) = (self.options.widen_after, self.options.narrow_after);
        let mut tracker = WidthTracker::new(milliseconds(widen), milliseconds(narrow));
        let (mut scan, mut observed_at) = (Scan::After(None), Instant::now());
        while self.meta.group.leadership().leader == Some(self.members.node_id()) {
            scan = self.scan(scan, &mut tracker);
            let elapsed = std::mem::replace(&mut observed_at, Instant::now()).elapsed();
            for change in self.plan(&mut tracker, elapsed.min(OBSERVATION_MAX)) {
                self.apply(change).await;
            }
            sleep(INTERVAL).await;
        }
    }

    fn scan(&self, scan: Scan, tracker: &mut WidthTracker) -> Scan {
        let after = match scan {
            Scan::After(after) => after,
            Scan::FinishedAt(at) if at.elapsed() >= self.options.narrow_after => None,
            Scan::FinishedAt(_) => return scan,
        };
        // If the read fails, the next scan tries again.
        let queues = read::queues(&self.store, after, SCAN_STEP).unwrap_or_default();
        let wide = queues.iter().filter(|it| it.info.active_partitions() > 1);
        wide.for_each(|queue| tracker.track(queue.info.id));
        match queues.get(SCAN_STEP - 1) {
            Some(last) => Scan::After(Some(last.info.id)),
            None => Scan::FinishedAt(Instant::now()),
        }
    }

    fn plan(&self, tracker: &mut WidthTracker, elapsed: Duration) -> Vec<WidthChange> {
        let (membership, members) = (self.members.membership.get(), self.members.observed());
        let (observed, loads) = (
            observe(&self.members, &members, self.options),
            loads(&members),
        );
        let load = ClusterLoad::new(&membership.placement, &observed, &loads);
        let find = |queue| self.meta.live_queue(queue).ok().flatten();
        tracker.update(&load, milliseconds(elapsed), find)
    }

    async fn apply(
        &self,
        WidthChange {
            queue,
            change,
            reason,
        }: WidthChange,
    ) {
        let (from, to) = (queue.active_partitions(), change.active_count);
        if propose(&self.meta, PlacementChange::SetPartitions(change)).await {
            let (queue, reason) = (queue.arn(), reason.name());
            tracing::info!(%queue, from, to, reason, "changed the number of active partitions");
        }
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
