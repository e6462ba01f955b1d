use squorum_proto::queue::{Outcome, RaiseFeatureLevel};
use squorum_store::{StoreError, View};
use squorum_types::Feature;

use super::done;
use crate::shard::Shard;

/// Raises the shard's feature level.
///
/// This command must not be proposed while any replica is running the first release of Squorum.
/// That release does not recognize the command and would silently skip it.
pub(super) fn run<V: View>(
    shard: &mut Shard,
    view: &V,
    raise: &RaiseFeatureLevel,
) -> Result<Outcome, StoreError> {
    let was_tracking = Feature::UnusedShards.is_enabled_at(shard.feature_level());
    shard.raise_feature_level(raise.level)?;
    if !was_tracking {
        shard.start_tracking_use(view)?;
    }
    Ok(done())
}
