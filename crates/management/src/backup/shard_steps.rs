//! Proposes the steps of a restore to a shard.

use squorum_node::requests::{OperationError, unexpected};
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::restore::Step;
use squorum_proto::queue::{RaiseFeatureLevel, RejectionReason, Restore, RestoreProgress};
use squorum_types::{GroupId, ShardId};

use super::{BackupError, Backups};

impl Backups {
    /// Gives a shard that is not open yet the cluster's feature level, without which it would reject
    /// the steps of a restore.
    pub(super) async fn raise_new_shard(&self, shard: ShardId) -> Result<(), BackupError> {
        if self.node.gateway().is_shard_open(shard) {
            return Ok(());
        }
        let level = self.node.meta.level();
        let handle = self
            .node
            .shards
            .get(shard)
            .ok_or_else(|| not_running(shard))?;
        let raised = handle
            .session
            .propose(Operation::RaiseFeatureLevel(RaiseFeatureLevel { level }));
        raised.await.map(drop).map_err(|_| not_running(shard))
    }

    pub(super) async fn step_shard(
        &self,
        shard: ShardId,
        number: u32,
        step: Step,
    ) -> Result<RestoreProgress, BackupError> {
        let handle = self
            .node
            .shards
            .get(shard)
            .ok_or_else(|| not_running(shard))?;
        let restore = Operation::Restore(Restore {
            number,
            step: Some(step),
        });
        match handle.session.propose(restore).await {
            Ok(applied) => match applied.kind {
                Kind::Restore(progress) => Ok(progress),
                other => Err(unexpected(&other).into()),
            },
            Err(OperationError::Rejected(RejectionReason::Malformed)) => {
                let group = GroupId::for_shard(shard);
                Err(BackupError::Rejected(format!(
                    "{group} rejected the backup's rows as invalid"
                )))
            }
            Err(error) => Err(error.into()),
        }
    }
}

fn not_running(shard: ShardId) -> BackupError {
    BackupError::Unavailable(format!(
        "{} is still being created",
        GroupId::for_shard(shard)
    ))
}
