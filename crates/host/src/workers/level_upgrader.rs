//! Raises the feature level of each Raft group after an upgrade. See
//! [`FeatureLevel`](squorum_meta::FeatureLevel).
//!
//! An upgrade proceeds in two steps:
//!
//! 1. Each member uses gossip to report the level that its binary supports. The leader of the
//!    metadata group raises that group's level after the cluster has been stable for an hour, or
//!    when an operator requests it.
//! 2. Each member reports when it has flushed the new level to disk. Once all members have done so,
//!    the leader of each shard raises the shard's level.
//!
//! The second step protects against a member being restarted with an older binary. That binary
//! would ignore unknown fields in shard entries, so its replicas would diverge. Once the new level
//! is on the member's disk, this cannot happen, because a binary refuses to start if the stored
//! metadata has a level that it does not support.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use squorum_cluster::{ClusterPeers, ObservedMember, all_have_stored, stopped, straggler};
use squorum_consensus::ApplyOn;
use squorum_meta::{Command, FeatureLevel};
use squorum_node::proposals::MetaHandle;
use squorum_node::replicas::StorageFormats;
use squorum_node::shards::{ShardHandle, Shards, feature_levels};
use squorum_store::StateStore;
use squorum_types::{Entropy, FEATURE_LEVEL_MIN};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

const INTERVAL: Duration = Duration::from_millis(250);
/// The interval while a shard rejects commands because its level is too low.
const URGENT_INTERVAL: Duration = Duration::from_millis(20);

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
    pub(crate) entropy: Arc<dyn Entropy>,
    /// The highest feature level that this binary supports.
    pub(crate) supported: u32,
    pub(crate) apply_on: ApplyOn,
}

impl LevelUpgrader {
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let (mut stable_since, mut membership) = (None, self.members.membership.clone());
        let rounds = async {
            loop {
                if self.round(&mut stable_since).await {
                    // Only a new replica can be below the highest level now.
                    membership.changed().await;
                }
                let is_urgent = self.shards.unconverted().is_some();
                sleep(if is_urgent { URGENT_INTERVAL } else { INTERVAL }).await;
            }
        };
        tokio::select! {
            () = rounds => {}
            () = stopped(&mut shutdown) => {}
        }
    }

    /// Raises any levels that are ready to be raised. Returns `true` if there is nothing left to
    /// do.
    async fn round(&self, stable_since: &mut Option<Instant>) -> bool {
        let (level, stored) = (self.meta.level(), &self.meta.stored_level);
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
        join_all(lagging.iter().map(|it| self.raise_shard(it, &members))).await;
        if level < self.supported {
            self.raise_meta(&members, stable_since).await;
        }
        false
    }

    /// Raises a shard that this node leads as far as is safe.
    async fn raise_shard(&self, shard: &ShardHandle, members: &[ObservedMember]) {
        let Some(replica) = shard.replica().filter(|it| it.group.can_serve_locally()) else {
            return;
        };
        // A member that returns with release 0.1.0 would skip the entry and diverge. Later releases
        // stop at it, so the required level does not have to wait for members that are down.
        let may_meet_first_release = shard.is_open()
            && replica.level().max(self.members.record.feature_level) == 1
            && !all_have_stored(members, FEATURE_LEVEL_MIN);
        let level = match self.meta.level() {
            level if all_have_stored(members, level) => level,
            _ if may_meet_first_release => return,
            _ => shard.context.required_level,
        };
        if replica.level() < level
            && let Err(error) = replica.proposer.raise_level(level, &*self.entropy).await
        {
            tracing::debug!(group = %shard.group_id(), %error, "could not raise the feature level of the shard; will retry");
        }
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
