use std::time::Duration;

use futures::future::join_all;
use squorum_proto::queue::RaiseFeatureLevel;
use squorum_proto::queue::command::Operation;

use crate::proposals::ShardHandle;

/// Between two tries.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Gives a new cluster's shards the level of its founders, each of which proposes it: no older program
/// was ever among them. Returns when all have it, as this node's replicas know.
pub(crate) async fn found_shards(shards: &[ShardHandle], level: u32) {
    let bootstrapped = shards.iter().map(async |shard| {
        let mut reached = shard.feature_level.clone();
        let propose = async {
            while *shard.feature_level.borrow() < level {
                raise(shard, level).await;
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        };
        // A leader that is still starting rejects this node's proposal, but makes its own.
        tokio::select! {
            biased;
            _ = reached.wait_for(|reached| *reached >= level) => {}
            () = propose => {}
        }
    });
    join_all(bootstrapped).await;
}

/// May be repeated. If it fails, the shard's level stays.
pub(super) async fn raise(shard: &ShardHandle, level: u32) {
    let operation = Operation::RaiseFeatureLevel(RaiseFeatureLevel { level });
    if let Err(error) = shard.session.propose(operation).await {
        tracing::debug!(group = %shard.group.id(), %error, "feature level is not raised yet");
    }
}
