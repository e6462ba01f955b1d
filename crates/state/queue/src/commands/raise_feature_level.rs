use squorum_proto::queue::{Outcome, RaiseFeatureLevel};
use squorum_store::StoreError;

use super::done;
use crate::shard::Shard;

/// Raises the shard's feature level.
///
/// This command must not be proposed while any replica is running the first release of Squorum.
/// That release does not recognize the command and would silently skip it.
pub(super) fn run(shard: &mut Shard, raise: &RaiseFeatureLevel) -> Result<Outcome, StoreError> {
    shard.raise_feature_level(raise.level)?;
    Ok(done())
}
