use squorum_store::View;
use squorum_types::Feature;

use super::bootstrap::put_cluster;
use super::context::Context;
use super::redrive::{self};
use crate::{Cluster, FEATURE_LEVEL, FeatureLevel, MetaError};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RaiseFeatureLevelOutcome {
    Raised(FeatureLevel),
    /// The cluster was already at or above the requested level.
    Unchanged(FeatureLevel),
}

/// Raises the cluster's feature level. The level never decreases.
///
/// Returns an error if this binary does not support the new minimum level. The error stops the
/// node, so it never reaches a later entry that uses an unsupported feature.
pub(super) fn apply<V: View>(
    context: &mut Context<'_, V>,
    cluster: &Cluster,
    level: FeatureLevel,
) -> Result<RaiseFeatureLevelOutcome, MetaError> {
    let raised = cluster.feature_level.raised_to(level);
    if raised == cluster.feature_level {
        return Ok(RaiseFeatureLevelOutcome::Unchanged(raised));
    }
    raised.check(FEATURE_LEVEL)?;
    if raised.has(Feature::RedriveAllowPolicy)
        && !cluster.feature_level.has(Feature::RedriveAllowPolicy)
    {
        redrive::apply_all_allow_policies(context, cluster)?;
    }
    let cluster = Cluster {
        feature_level: raised,
        ..cluster.clone()
    };
    put_cluster(context, cluster);
    Ok(RaiseFeatureLevelOutcome::Raised(raised))
}
