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
use squorum_cluster::tasks::{debug_on_error, warn_on_error};
use squorum_cluster::{ObservedMember, all_have_stored, straggler};
use squorum_meta::{Command, FeatureLevel};
use squorum_node::shards::{ShardHandle, feature_levels};
use squorum_types::FEATURE_LEVEL_MIN;
use tokio::time::{Instant, sleep};

use crate::node::Node;

const INTERVAL: Duration = Duration::from_millis(250);
/// The interval while a shard rejects commands because its level is too low.
const URGENT_INTERVAL: Duration = Duration::from_millis(20);

/// The feature level is raised automatically once all members have been healthy on the new version
/// for this long. Raising the level prevents a rollback, so the delay gives operators time to
/// notice problems.
const STABLE_PERIOD: Duration = Duration::from_secs(3_600);

pub(super) async fn run(node: Arc<Node>) {
    let (mut stable_since, mut membership) = (None, node.membership.clone());
    loop {
        if round(&node, &mut stable_since).await {
            // Only a new replica can be below the highest level now.
            membership.changed().await;
        }
        let is_urgent = node.shards.unconverted().is_some();
        sleep(if is_urgent { URGENT_INTERVAL } else { INTERVAL }).await;
    }
}

/// Raises any levels that are ready to be raised. Returns `true` if there is nothing left to
/// do.
async fn round(node: &Node, stable_since: &mut Option<Instant>) -> bool {
    let (level, stored) = (node.meta.level(), &node.meta.stored_level);
    stored.store(level, &node.store, node.apply_on).await;
    node.parts.formats.enable(stored.get());
    node.parts.formats.mark_known();
    let membership = node.membership.get();
    let is_lagging = |shard: &&ShardHandle| match shard.replica() {
        Some(replica) => replica.level() < level,
        None => membership.holds(node.view.node(), shard.group_id()),
    };
    let lagging = Vec::from_iter(node.shards.iter().filter(is_lagging));
    if lagging.is_empty() && level >= node.feature_level {
        return stored.get() >= level;
    }
    let members = node.members.observed();
    join_all(lagging.iter().map(|it| raise_shard(node, it, &members))).await;
    if level < node.feature_level {
        raise_meta(node, &members, stable_since).await;
    }
    false
}

/// Raises a shard that this node leads as far as is safe.
async fn raise_shard(node: &Node, shard: &ShardHandle, members: &[ObservedMember]) {
    let Some(replica) = shard.replica().filter(|it| it.group.can_serve_locally()) else {
        return;
    };
    // A member that returns with release 0.1.0 would skip the entry and diverge. Later releases
    // stop at it, so the required level does not have to wait for members that are down.
    let may_meet_first_release = shard.is_open()
        && replica.level().max(node.members.record.feature_level) == 1
        && !all_have_stored(members, FEATURE_LEVEL_MIN);
    let level = match node.meta.level() {
        level if all_have_stored(members, level) => level,
        _ if may_meet_first_release => return,
        _ => shard.context.required_level,
    };
    if replica.level() < level {
        let raised = replica.proposer.raise_level(level, &*node.entropy).await;
        debug_on_error(
            "could not raise the feature level of a shard; will retry",
            raised,
        );
    }
}

async fn raise_meta(node: &Node, members: &[ObservedMember], stable_since: &mut Option<Instant>) {
    let is_healthy = || {
        let levels = feature_levels(node.feature_level, &node.meta, &node.shards);
        node.members.is_stable(levels)
    };
    if straggler(members, node.feature_level).is_some() || !is_healthy() {
        *stable_since = None;
        return;
    }
    let since = stable_since.get_or_insert_with(Instant::now);
    if since.elapsed() < STABLE_PERIOD || !node.meta.group.can_serve_locally() {
        return;
    }
    let level = node.feature_level;
    tracing::info!(
        level,
        "all nodes are running the new version; raising the feature level"
    );
    let raise = Command::RaiseFeatureLevel(FeatureLevel::at(level));
    let raised = node.meta.propose(&raise).await;
    warn_on_error("could not raise the feature level; will retry", raised);
}
