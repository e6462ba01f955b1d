use squorum_proto::queue::{Outcome, RaiseFeatureLevel};
use squorum_store::StoreError;

use super::done;
use crate::shard::Shard;

/// Only replicas of this program may get this command: the first release does not know the command
/// and passes over it.
pub(super) fn run(shard: &mut Shard, raise: &RaiseFeatureLevel) -> Result<Outcome, StoreError> {
    shard.raise_feature_level(raise.level)?;
    Ok(done())
}
