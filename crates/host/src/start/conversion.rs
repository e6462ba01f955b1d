//! Converts the data of an earlier release, so that the node serves with a stored placement and at
//! least [`FEATURE_LEVEL_MIN`]. See ADR 39.
//!
//! 1. [`check_members`] stops the node before it starts any Raft group if an earlier release still
//!    runs a cluster below that level.
//! 2. [`convert_metadata`] raises the metadata group to that level, and then stores a replication
//!    factor.
//! 3. The leader of each shard raises it. See `workers::level_upgrader`.
//!
//! Every step can be repeated, and by any member. Data that needs no conversion skips all of them.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::{BootstrapError, NodeReport};
use squorum_meta::command::{PlacementChange, PlacementRejection};
use squorum_meta::{Command, FeatureLevel, Outcome, ReplicationFactor, read};
use squorum_node::error::NodeError;
use squorum_node::proposals::MetaHandle;
use squorum_types::{FEATURE_LEVEL_MIN, Feature, NodeId};
use tokio::sync::watch;
use tokio::time::sleep;

use super::Starting;
use super::cluster::Joined;

const RETRY_PAUSE: Duration = Duration::from_millis(100);

const WAITING: &str = "waiting for a majority of the members, to convert the data of an earlier \
                       release; start the other members with this version";

#[derive(Debug, PartialEq, Eq)]
enum Decision {
    Continue,
    Wait,
    /// This member runs an earlier release, which would not survive the conversion.
    Exit(NodeId),
}

/// Decides from the reports of the other members whether a node below the minimum level may start.
/// Its own level proves nothing, because its store may trail the cluster.
fn decide(reports: &[Arc<NodeReport>], voter_count: usize) -> Decision {
    if (reports.iter()).any(|it| it.stored_feature_level >= FEATURE_LEVEL_MIN) {
        return Decision::Continue;
    }
    // Release 0.4.0 reports no stored level until it has started.
    let is_unknown =
        |it: &NodeReport| it.feature_level == FEATURE_LEVEL_MIN && it.stored_feature_level == 0;
    let older = reports.iter().filter(|it| is_earlier_release(it));
    match older.min_by_key(|it| is_unknown(it)) {
        Some(report) if !is_unknown(report) => Decision::Exit(report.node),
        None if 2 * (reports.len() + 1) > voter_count => Decision::Continue,
        _ => Decision::Wait,
    }
}

/// Returns `true` if the member runs a release that does not convert data.
fn is_earlier_release(report: &NodeReport) -> bool {
    report.feature_level <= FEATURE_LEVEL_MIN
}

impl Starting {
    /// Waits until this node may start its Raft groups.
    pub(super) async fn check_members(
        &self,
        joined: &Joined,
        progress: &watch::Sender<Option<String>>,
    ) -> Result<(), NodeError> {
        let stored = read::cluster(&self.store)?.map(|it| it.feature_level.minimum);
        if joined.record.feature_level.max(stored.unwrap_or(0)) >= FEATURE_LEVEL_MIN {
            return Ok(());
        }
        let voter_count = joined.record.membership().active().count();
        loop {
            match decide(&joined.poll_members().await, voter_count) {
                Decision::Continue => return Ok(()),
                Decision::Wait => progress.send_replace(Some(WAITING.to_owned())),
                Decision::Exit(node) => {
                    return Err(BootstrapError::OlderCluster(self.address_of(node)).into());
                }
            };
            sleep(RETRY_PAUSE).await;
        }
    }

    /// Returns once the local replica of the metadata has the minimum level and a placement.
    pub(super) async fn convert_metadata(
        &self,
        meta: &MetaHandle,
        joined: &Joined,
        progress: &watch::Sender<Option<String>>,
    ) -> Result<(), NodeError> {
        let membership = joined.membership.watch();
        if meta.level() >= FEATURE_LEVEL_MIN && membership.get().placement.is_stored() {
            return Ok(());
        }
        tracing::info!("converting the data of an earlier release");
        progress.send_replace(Some(WAITING.to_owned()));
        self.raise_metadata(meta, FEATURE_LEVEL_MIN).await;
        while let Some(known) = Some(membership.get()).filter(|it| !it.placement.is_stored()) {
            let factor = ReplicationFactor::default_for(known.staying_count());
            let set = Command::ChangePlacement(PlacementChange::SetReplicationFactor(factor));
            // The guard keeps a node with stale metadata from replacing an operator's factor.
            match meta.propose_guarded(&set, known.version).await {
                Ok(Outcome::PlacementRejected(PlacementRejection::MembershipChanging(_))) => {
                    // The next level prevents a rollback, and would stop a running 0.4.0.
                    let reports = joined.poll_members().await;
                    if let Some(older) = reports.iter().find(|it| is_earlier_release(it)) {
                        let address = self.address_of(older.node);
                        return Err(BootstrapError::JoinBeforeUpgrade(address).into());
                    }
                    let level = Feature::FactorDuringChanges.level();
                    self.raise_metadata(meta, level).await;
                }
                Ok(Outcome::Done) => {}
                _ => sleep(RETRY_PAUSE).await,
            }
        }
        let factor = membership.get().placement.factor().get();
        tracing::info!(factor, "stored the replication factor");
        progress.send_replace(None);
        Ok(())
    }

    async fn raise_metadata(&self, meta: &MetaHandle, level: u32) {
        if meta.level() >= level {
            return;
        }
        let raise = Command::RaiseFeatureLevel(FeatureLevel::at(level));
        while meta.level() < level {
            if meta.propose(&raise).await.is_err() {
                sleep(RETRY_PAUSE).await;
            }
        }
        let (store, apply_on) = (&self.store, self.options.apply_on);
        meta.stored_level.store(level, store, apply_on).await;
        tracing::info!(level, "raised the feature level of the metadata group");
    }

    fn address_of(&self, node: NodeId) -> String {
        (self.peers.address(node)).unwrap_or_else(|| node.to_string())
    }
}

impl Joined {
    /// Returns new reports of the other members that respond.
    async fn poll_members(&self) -> Vec<Arc<NodeReport>> {
        let membership = self.membership.watch().get();
        let nodes = membership.members.iter().map(|it| it.node).collect();
        self.view.new_reports(&nodes).await.into_values().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each pair is the level that a member supports and the level that it has stored.
    fn decision(levels: &[(u32, u32)], voter_count: usize) -> Decision {
        let reports = (2..).zip(levels).map(|(node, (supported, stored))| {
            Arc::new(NodeReport::from(squorum_proto::cluster::NodeReport {
                node,
                feature_level: *supported,
                stored_feature_level: *stored,
                ..Default::default()
            }))
        });
        decide(&Vec::from_iter(reports), voter_count)
    }

    #[test]
    fn a_majority_of_this_version_converts() {
        assert_eq!(decision(&[], 1), Decision::Continue);
        assert_eq!(decision(&[], 2), Decision::Wait);
        assert_eq!(decision(&[(18, 0)], 3), Decision::Continue);
        assert_eq!(decision(&[(18, 0)], 4), Decision::Wait);
    }

    #[test]
    fn an_earlier_release_stops_the_node_only_below_the_minimum_level() {
        for older in [(1, 0), (11, 0), (11, 11), (17, 16)] {
            assert_eq!(decision(&[(18, 0), older], 3), Decision::Exit(NodeId(3)));
            assert_eq!(decision(&[(17, 0), older], 3), Decision::Exit(NodeId(3)));
            assert_eq!(decision(&[(18, 17), older], 3), Decision::Continue);
        }
        assert_eq!(decision(&[(17, 17)], 3), Decision::Continue);
        assert_eq!(decision(&[(18, 0), (17, 0)], 3), Decision::Wait);
    }
}
