//! Manages the ballast files and standby mode, which keep a node working when other programs fill
//! its disk (ADR 13).

mod ballast_plan;
mod standby_plan;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::Introducer;
use squorum_consensus::RaftTransport;
use squorum_log::{Log, Space};
use squorum_meta::ClusterMembership;
use squorum_node::disk_budget::{Budget, state_bytes_max};
use squorum_proto::cluster::SpaceReport;
use squorum_store::{DiskNeeds, StateStore, Store};
use squorum_types::{GroupId, NodeId};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

use self::ballast_plan::{Disk, Step};
use self::standby_plan::{OwnDisk, Peer, Quorum, Situation, should_stand_by};
use crate::ballast::{Ballast, allocated_bytes};
use crate::node::{Node, StartedNode};

const INTERVAL: Duration = Duration::from_millis(250);
/// Delay before retrying after the ballast could not be grown, for example on a file system without
/// `fallocate`.
const GROW_PAUSE: Duration = Duration::from_secs(60);

/// The worker that manages the ballast and standby mode. It is started before the Raft groups,
/// which may be unable to start until some of the ballast has been released.
pub(crate) struct DiskManager {
    pub(crate) data_directory: PathBuf,
    pub(crate) log: Log,
    pub(crate) store: StateStore,
    pub(crate) transport: Arc<RaftTransport>,
    pub(crate) introducer: Introducer,
    pub(crate) started: StartedNode,
}

#[derive(Default)]
struct History {
    /// The cached size of the ballast, or `None` if it must be measured again.
    ballast_bytes: Option<u64>,
    free_bytes: Option<u64>,
    released_at: Option<Instant>,
    grow_failed_at: Option<Instant>,
}

impl DiskManager {
    pub(crate) async fn run(self) {
        let mut history = History::default();
        loop {
            if let Some(space) = self.log.space() {
                let needs = self.store.disk_needs();
                self.update_standby(space, needs).await;
                self.update_ballast(space, needs, &mut history).await;
            }
            sleep(INTERVAL).await;
        }
    }

    async fn update_ballast(&self, space: Space, needs: DiskNeeds, history: &mut History) {
        let (ballast, health) = (
            Ballast::in_directory(&self.data_directory),
            self.log.health(),
        );
        let disk = Disk {
            space,
            previous_free_bytes: (history.free_bytes.replace(space.free_bytes)).unwrap_or(u64::MAX),
            needs,
            data_bytes: self.store.stored_bytes() + health.retained_bytes,
            ballast_bytes: *history.ballast_bytes.get_or_insert_with(|| ballast.bytes()),
            since_release: history.released_at.map_or(Duration::MAX, |at| at.elapsed()),
            is_log_stalled: health.out_of_space_for.is_some(),
        };
        // A restore relies on the space that was usable when it began.
        let may_grow = (history.grow_failed_at).is_none_or(|at| at.elapsed() >= GROW_PAUSE)
            && !(self.started.get()).is_some_and(|it| it.meta.fence.is_closed());
        match ballast_plan::next_step(&disk) {
            Step::Release(bytes) => {
                let released = spawn_blocking(move || ballast.release(bytes)).await;
                let released_mib = released.unwrap_or(0) >> 20;
                tracing::warn!(
                    released_mib,
                    "the disk is full; releasing part of the ballast (reserved disk space)"
                );
                history.released_at = Some(Instant::now());
            }
            Step::Grow(bytes) if may_grow => {
                let file_bytes = ballast_plan::file_bytes(space);
                let grown = spawn_blocking(move || ballast.grow(bytes, file_bytes)).await;
                if let Ok(Err(error)) = grown
                    && history.grow_failed_at.replace(Instant::now()).is_none()
                {
                    tracing::warn!(%error, "could not allocate the ballast files that reserve emergency disk \
                         space; if another program fills the disk, clients may be unable to \
                         receive messages");
                }
            }
            Step::Grow(_) | Step::Keep => return,
        }
        history.ballast_bytes = None;
    }

    async fn update_standby(&self, space: Space, needs: DiskNeeds) {
        let budget = Budget::new(space, needs);
        let Some(node) = self.started.get() else {
            // We are still starting up and cannot tell yet whether this node is needed for a
            // quorum. If the disk is full, pause replication so that catching up does not use the
            // remaining space.
            let is_full = budget.usable_bytes == 0 && self.introducer.has_started();
            return self.transport.pause_shards(is_full);
        };
        let own = OwnDisk {
            space,
            reserve_bytes: budget.reserve_bytes,
            state_bytes: self.store.stored_bytes(),
        };
        node.disks.measure_shards();
        let was_standby = node.disks.standby.is_on();
        let situation = match was_standby || own.is_low_on_space() {
            true => Some(self.situation(&node, own).await),
            false => None,
        };
        let is_standby = situation.as_ref().is_some_and(should_stand_by);
        let is_starved_by_other_files =
            situation.is_some_and(|it| it.is_filled_by_other_files() && own.is_low_on_space());
        match (was_standby, is_standby) {
            (false, true) => tracing::warn!(
                "files outside the data directory have filled the disk; this node is \
                 entering standby and will not replicate messages until space is freed"
            ),
            (true, false) => {
                tracing::info!("this node has left standby and is replicating messages again")
            }
            _ => {}
        }
        self.transport.pause_shards(is_standby);
        node.disks.standby.set(SpaceReport {
            is_standby,
            is_at_risk: is_starved_by_other_files || self.log.health().out_of_space_for.is_some(),
            state_bytes: own.state_bytes,
            state_bytes_max: state_bytes_max(space, budget.reserve_bytes),
            move_reserve_bytes: budget.move_reserve_bytes,
            ..SpaceReport::default()
        });
    }

    async fn situation(&self, node: &Node, own: OwnDisk) -> Situation {
        let directory = self.data_directory.clone();
        let own_bytes = spawn_blocking(move || allocated_bytes(&directory)).await;
        let used_bytes = own.space.total_bytes.saturating_sub(own.space.free_bytes);
        let (view, members) = (&node.view, node.membership.get());
        let others = members.active().filter(|member| *member != view.node());
        let alive = others.filter(|member| view.is_alive(*member));
        let reports: Vec<_> = alive.filter_map(|member| view.report(member)).collect();
        let peers = BTreeMap::from_iter(reports.iter().filter_map(|report| {
            // A node that cannot measure its disk space never rejects sends, so we treat its usable
            // space as unlimited.
            let space = report.space.clone().unwrap_or_default();
            let has_groups = !report.groups.is_empty();
            let replicates = has_groups && !space.is_standby && !space.is_at_risk;
            let peer = Peer {
                usable_bytes: report.usable_bytes.unwrap_or(u64::MAX),
            };
            replicates.then_some((report.node, peer))
        }));
        let quorums = voter_sets(&members, view.node())
            .into_iter()
            .map(|voters| Quorum {
                peers: voters
                    .iter()
                    .filter_map(|it| peers.get(it))
                    .copied()
                    .collect(),
                majority: voters.len() / 2 + 1,
            });
        Situation {
            is_standby: node.disks.standby.is_on(),
            own,
            other_files_bytes: used_bytes.saturating_sub(own_bytes.unwrap_or(u64::MAX)),
            current_state_bytes: node.disks.state_after_catch_up().unwrap_or(own.state_bytes),
            quorums: quorums.collect(),
        }
    }
}

/// Returns the voters of the shards that `node` stores. A shard that is moving has two sets.
fn voter_sets(members: &ClusterMembership, node: NodeId) -> BTreeSet<BTreeSet<NodeId>> {
    let shards = members.placement.shards();
    let own = shards.filter(|(_, it)| it.replicas.contains(&node) || it.target.contains(&node));
    let sets = own.flat_map(|(shard, _)| members.voter_sets(GroupId::for_shard(shard)));
    sets.collect()
}
