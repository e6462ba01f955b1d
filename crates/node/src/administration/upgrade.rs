//! What an operator asks for once all nodes have the new version.

use squorum_cluster::{SILENCE_MAX, Straggler, straggler};
use squorum_meta::{Command, FeatureLevel};
use squorum_store::Store;
use squorum_types::service::ServiceError;
use thiserror::Error;
use tokio::time::{Duration, Instant, sleep};

use crate::node::Node;

/// Between two looks at the members.
const PAUSE: Duration = Duration::from_millis(100);

/// Why the feature level stays as it is.
#[derive(Debug, Error)]
pub enum UpgradeError {
    #[error(transparent)]
    Straggler(#[from] Straggler),
    #[error(transparent)]
    Service(#[from] ServiceError),
}

impl<S: Store> Node<S> {
    /// Has the cluster use all that this node's program knows: no older one is taken in from then on.
    /// Answers the level; the shards follow by themselves.
    pub async fn finish_upgrade(&self) -> Result<u32, UpgradeError> {
        let inner = &self.inner;
        let reached = || *inner.gateway.groups.meta.feature_level.borrow();
        let wanted = inner.feature_level;
        // Who has just started may not have been heard, nor may have heard the others.
        let deadline = Instant::now() + 2 * SILENCE_MAX;
        while reached() < wanted {
            let Some(straggler) = straggler(&inner.members.observed(), wanted) else {
                let raise = Command::RaiseFeatureLevel(FeatureLevel::at(wanted));
                inner.gateway.groups.meta.propose(&raise).await?;
                break;
            };
            if Instant::now() >= deadline {
                return Err(straggler.into());
            }
            sleep(PAUSE).await;
        }
        Ok(reached().max(wanted))
    }
}
