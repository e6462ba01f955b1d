use squorum_cluster::FeatureLevels;

use crate::proposals::MetaHandle;
use crate::shards::Shards;

/// Returns the feature levels of the local replicas. `known` is the highest level that this binary
/// supports. A replica that is still being copied to this node is ignored.
pub fn feature_levels(known: u32, meta: &MetaHandle, shards: &Shards) -> FeatureLevels {
    let meta = meta.level();
    let replicas = shards.iter().filter(|shard| shard.is_open());
    let replicas = replicas.filter_map(|shard| shard.current_replica());
    let levels = replicas.map(|replica| replica.level());
    FeatureLevels {
        supported: known,
        meta,
        lowest: levels.fold(meta, u32::min),
    }
}
