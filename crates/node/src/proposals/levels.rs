use squorum_cluster::FeatureLevels;

use super::{MetaHandle, ShardHandle};

/// Returns the feature levels of the local replicas. `known` is the highest level that this binary
/// supports.
pub(crate) fn feature_levels<S>(
    known: u32,
    meta: &MetaHandle<S>,
    shards: &[ShardHandle],
) -> FeatureLevels {
    let meta = *meta.feature_level.borrow();
    let shards = shards.iter().map(|shard| *shard.feature_level.borrow());
    FeatureLevels {
        supported: known,
        meta,
        lowest: shards.fold(meta, u32::min),
    }
}
