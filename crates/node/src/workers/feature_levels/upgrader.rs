use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use squorum_cluster::{ClusterPeers, ObservedMember, all_have_stored, stopped, straggler};
use squorum_consensus::{ApplyOn, RaftTransport};
use squorum_meta::{Command, FeatureLevel};
use squorum_store::StateStore;
use squorum_types::Feature;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::shards::raise;
use crate::proposals::MetaHandle;
use crate::replicas::StorageFormats;
use crate::shards::feature_levels;
use crate::shards::{ShardHandle, Shards};

const INTERVAL: Duration = Duration::from_millis(250);

/// The feature level is raised automatically once all members have been healthy on the new version
/// for this long. Raising the level prevents a rollback, so the delay gives operators time to
/// notice problems.
const STABLE_PERIOD: Duration = Duration::from_secs(3_600);

/// Raises the feature levels of the metadata group and the shards when it is safe to do so.
pub(crate) struct LevelUpgrader {
    pub(crate) meta: MetaHandle,
    pub(crate) shards: Shards,
    pub(crate) members: ClusterPeers,
    pub(crate) store: StateStore,
    pub(crate) formats: StorageFormats,
    pub(crate) transport: Arc<RaftTransport>,
    /// The highest feature level that this binary supports.
    pub(crate) supported: u32,
    pub(crate) apply_on: ApplyOn,
}

impl LevelUpgrader {
    /// Runs until shutdown.
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let (mut stable_since, mut membership) = (None, self.members.membership.clone());
        loop {
            let round = async {
                sleep(INTERVAL).await;
                if self.round(&mut stable_since).await {
                    // Only a new replica can be below the highest level now.
                    membership.changed().await;
                }
            };
            tokio::select! {
                () = round => {}
                () = stopped(&mut shutdown) => return,
            }
        }
    }

    /// Raises any levels that are ready to be raised. Returns `true` if there is nothing left to
    /// do.
    async fn round(&self, stable_since: &mut Option<Instant>) -> bool {
        let level = self.meta.level();
        if Feature::Incarnations.is_enabled_at(level) {
            self.members.peers.require_incarnations();
        }
        if Feature::TransferOrigin.is_enabled_at(level) {
            self.transport.send_transfer_origins();
        }
        let stored = &self.meta.stored_level;
        stored.store(level, &self.store, self.apply_on).await;
        self.formats.enable(stored.get());
        self.formats.mark_known();
        let (node, membership) = (self.members.node_id(), self.members.membership.get());
        let is_lagging = |shard: &&ShardHandle| match shard.replica() {
            Some(replica) => replica.level() < level,
            None => membership.holds(node, shard.group_id()),
        };
        let lagging = Vec::from_iter(self.shards.iter().filter(is_lagging));
        if lagging.is_empty() && level >= self.supported {
            return stored.get() >= level;
        }
        let members = self.members.observed();
        // A new shard need not wait for members that are down, because every member had stored the
        // level of the placement before the placement was created.
        let is_safe = all_have_stored(&members, level);
        let led = lagging.iter().filter(|shard| shard.can_serve_locally());
        let raises = led.filter_map(|shard| match is_safe {
            true => Some(raise(shard, level)),
            false => (!shard.is_open()).then(|| raise(shard, Feature::Placement.level())),
        });
        join_all(raises).await;
        if level < self.supported {
            self.raise_meta(&members, stable_since).await;
        }
        false
    }

    async fn raise_meta(&self, members: &[ObservedMember], stable_since: &mut Option<Instant>) {
        let is_healthy = || {
            let levels = feature_levels(self.supported, &self.meta, &self.shards);
            self.members.is_stable(levels)
        };
        if straggler(members, self.supported).is_some() || !is_healthy() {
            *stable_since = None;
            return;
        }
        let since = stable_since.get_or_insert_with(Instant::now);
        if since.elapsed() < STABLE_PERIOD || !self.meta.group.can_serve_locally() {
            return;
        }
        let level = self.supported;
        tracing::info!(
            level,
            "all nodes are running the new version; raising the feature level"
        );
        let raise = Command::RaiseFeatureLevel(FeatureLevel::at(level));
        if let Err(error) = self.meta.propose(&raise).await {
            tracing::info!(%error, "could not raise the feature level; will retry");
        }
    }
}
