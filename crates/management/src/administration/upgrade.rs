//! Finishes a rolling upgrade once every node is running the new version.

use squorum_cluster::{Straggler, straggler};
use squorum_meta::{Command, FeatureLevel};
use squorum_types::service::ServiceError;
use thiserror::Error;
use tokio::time::{Duration, Instant, sleep};

use super::Administration;

/// Interval between checks of the members' versions.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// An error returned when the feature level cannot be raised.
#[derive(Debug, Error)]
pub enum UpgradeError {
    #[error(transparent)]
    Straggler(#[from] Straggler),
    #[error(transparent)]
    Service(#[from] ServiceError),
}

impl Administration {
    /// Raises the cluster's feature level to the highest level that this binary supports, and
    /// returns the new level.
    ///
    /// Nodes that run an older version can no longer join afterward. The shards adopt the new level
    /// asynchronously.
    pub async fn finish_upgrade(&self) -> Result<u32, UpgradeError> {
        let reached = || self.node.meta.level();
        let wanted = self.node.feature_level;
        // Retry briefly, because a node that has just started may not have exchanged gossip with
        // the other members yet.
        let deadline = Instant::now() + 2 * self.node.gateway().time_limits().liveness();
        while reached() < wanted {
            let Some(straggler) = straggler(&self.node.members.observed(), wanted) else {
                let raise = Command::RaiseFeatureLevel(FeatureLevel::at(wanted));
                self.node.meta.propose(&raise).await?;
                break;
            };
            if Instant::now() >= deadline {
                return Err(straggler.into());
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(reached().max(wanted))
    }
}
