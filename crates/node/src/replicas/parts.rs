//! The resources that all Raft groups on a node share.

use std::path::PathBuf;
use std::sync::Arc;

use squorum_cluster::{ClusterClock, ClusterView, MembershipSender};
use squorum_consensus::{
    ApplyOn, DeleteError, FatalHook, Group, GroupOptions, RaftTransport, ReplicatedState,
    SnapshotRepair, StartError, Timings, delete_replica,
};
use squorum_log::Log;
use squorum_queue::Limits;
use squorum_shares::BackgroundPacer;
use squorum_store::StateStore;
use squorum_types::{Entropy, GroupId, NodeId};
use tokio::sync::watch;

use super::StorageFormats;
use crate::damage::Damage;
use crate::metrics::NodeMetrics;
use crate::quotas::AccountQuotas;
use crate::restore_fence::RestoreFence;

#[derive(Clone)]
pub struct GroupParts {
    pub node: NodeId,
    pub store: StateStore,
    pub log: Log,
    pub scratch: PathBuf,
    pub timings: Timings,
    pub apply_on: ApplyOn,
    pub log_bytes_kept: u64,
    pub limits: Limits,
    pub clocks: ClusterClock,
    pub entropy: Arc<dyn Entropy>,
    pub on_fatal: FatalHook,
    pub transport: Arc<RaftTransport>,
    pub pacer: BackgroundPacer,
    pub view: ClusterView,
    pub membership: MembershipSender,
    pub fence: RestoreFence,
    /// See [`ShardContext::routing`](crate::shards::ShardContext::routing).
    pub routing: watch::Sender<()>,
    pub metrics: Arc<NodeMetrics>,
    pub quotas: Arc<AccountQuotas>,
    pub damage: Arc<Damage>,
    pub formats: StorageFormats,
    /// Creates the hook that completes the incoming snapshots of one shard.
    pub snapshot_repair: Arc<dyn Fn() -> Arc<dyn SnapshotRepair> + Send + Sync>,
}

impl GroupParts {
    pub(crate) async fn start_group<R: ReplicatedState>(
        &self,
        group: GroupId,
        state: R,
    ) -> Result<Group<R::Outcome>, StartError> {
        let options = GroupOptions {
            repair: group.shard().map(|_| (self.snapshot_repair)()),
            timings: self.timings,
            apply_on: self.apply_on,
            log_bytes_kept: self.log_bytes_kept,
            sleep: Some(self.clocks.sleep_watch()),
            ..GroupOptions::new(group, self.node, self.scratch_of(group))
        };
        let (log, store) = (Arc::new(self.log.clone()), self.store.clone());
        let (transport, on_fatal) = (Arc::clone(&self.transport), self.on_fatal.clone());
        let group = Group::start(options, log, store, state, transport, on_fatal).await?;
        self.metrics.watch_leader(&group);
        Ok(group)
    }

    /// Returns `true` if the log contains a replica of `group` that has not been deleted.
    pub fn has_replica(&self, group: GroupId) -> bool {
        self.log.live_groups().contains(&group)
    }

    /// Deletes the log and the rows of a replica that has stopped.
    pub async fn delete_replica(
        &self,
        group: GroupId,
        settled_index: u64,
    ) -> Result<(), DeleteError> {
        let (log, store) = (&self.log, &self.store);
        delete_replica(
            log,
            store,
            group,
            settled_index,
            &self.scratch,
            self.apply_on,
        )
        .await
    }

    fn scratch_of(&self, group: GroupId) -> PathBuf {
        self.scratch.join(group.to_string())
    }
}
