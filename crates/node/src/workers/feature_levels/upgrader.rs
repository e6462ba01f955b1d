use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use squorum_cluster::{ClusterPeers, ObservedMember, all_have_stored, stopped, straggler};
use squorum_consensus::ApplyOn;
use squorum_meta::{Command, FeatureLevel};
use squorum_store::Store;
use squorum_types::Feature;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::shards::raise;
use crate::proposals::{MetaHandle, ShardHandle, feature_levels};

const INTERVAL: Duration = Duration::from_millis(250);

/// The feature level is raised automatically once all members have been healthy on the new version
/// for this long. Raising the level prevents a rollback, so the delay gives operators time to
/// notice problems.
const STABLE_PERIOD: Duration = Duration::from_secs(3_600);

/// Raises the feature levels of the metadata group and the shards when it is safe to do so.
pub(crate) struct LevelUpgrader<S> {
    pub(crate) meta: MetaHandle<S>,
    pub(crate) shards: Arc<[ShardHandle]>,
    pub(crate) members: ClusterPeers,
    pub(crate) store: S,
    /// The highest feature level that this binary supports.
    pub(crate) supported: u32,
    pub(crate) apply_on: ApplyOn,
}

impl<S: Store> LevelUpgrader<S> {
    /// Runs until shutdown or until every local replica has reached the highest supported level.
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let mut stable_since = None;
        loop {
            let round = async {
                sleep(INTERVAL).await;
                self.round(&mut stable_since).await
            };
            tokio::select! {
                is_done = round => if is_done { return },
                () = stopped(&mut shutdown) => return,
            }
        }
    }

    /// Raises any levels that are ready to be raised. Returns `true` if there is nothing left to
    /// do.
    async fn round(&self, stable_since: &mut Option<Instant>) -> bool {
        let level = *self.meta.feature_level.borrow();
        if Feature::Incarnations.is_enabled_at(level) {
            self.members.peers.require_incarnations();
        }
        let stored = &self.meta.stored_level;
        stored.store(level, &self.store, self.apply_on).await;
        let lagging = self.shards.iter();
        let lagging: Vec<_> = lagging
            .filter(|shard| *shard.feature_level.borrow() < level)
            .collect();
        if lagging.is_empty() && level >= self.supported {
            return stored.get() >= level;
        }
        let members = self.members.observed();
        if all_have_stored(&members, level) {
            let led = lagging.iter().filter(|s| s.group.can_serve_locally());
            join_all(led.map(|shard| raise(shard, level))).await;
        }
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
