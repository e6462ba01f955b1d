use std::time::Duration;

use futures::future::join_all;
use squorum_proto::queue::RaiseFeatureLevel;
use squorum_proto::queue::command::Operation;

use crate::shards::{ShardHandle, Shards};

/// Delay between retries.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Raises the shards of a new cluster to `level`, and waits until the local replicas have reached
/// it.
///
/// Every bootstrapping node proposes the level. This is safe because no older binary has ever been
/// part of the cluster.
pub(crate) async fn bootstrap_shard_levels(shards: &Shards, level: u32) {
    let bootstrapped = shards.iter().map(async |shard| {
        let Some(replica) = shard.replica() else {
            return;
        };
        let mut reached = replica.feature_level.clone();
        // The planner may move the shard away from a node that starts more slowly than the others.
        let is_holder = || (shard.context.membership.get()).holds(shard.node(), shard.group_id());
        let propose = async {
            while replica.level() < level && is_holder() {
                raise(shard, level).await;
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        };
        // Stop as soon as the shard reaches the level, even if none of our proposals has succeeded.
        // A leader that is still starting rejects our proposals, but it proposes the same level
        // itself.
        tokio::select! {
            biased;
            _ = reached.wait_for(|reached| *reached >= level) => {}
            () = propose => {}
        }
    });
    join_all(bootstrapped).await;
}

/// Proposes raising a shard to `level`. The command is idempotent, and a failure leaves the level
/// unchanged.
pub(super) async fn raise(shard: &ShardHandle, level: u32) {
    let operation = Operation::RaiseFeatureLevel(RaiseFeatureLevel { level });
    if let Err(error) = shard.session.propose(operation).await {
        tracing::debug!(group = %shard.group_id(), %error, "could not raise the feature level of the shard; will retry");
    }
}
