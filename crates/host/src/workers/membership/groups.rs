//! Changes the voters and learners of a Raft group. This runs on the group's leader.

use std::time::Duration;

use squorum_consensus::RaftGroup;
use squorum_meta::Command;
use squorum_meta::command::PlacementChange;
use squorum_meta::plan::{self, MembershipChange, ObservedGroup, Step};

use super::MembershipWorker;

/// Maximum number of steps in one round. A move normally needs up to four.
const STEPS_MAX: usize = 6;

/// Delay between steps, which lets a new learner of a small group catch up within the round.
const STEP_PAUSE: Duration = Duration::from_millis(20);

impl MembershipWorker {
    /// Makes the required changes to the group's configuration. Does nothing if this node is not
    /// the leader.
    pub(super) async fn change_group(&self, group: &RaftGroup) {
        for _ in 0..STEPS_MAX {
            let Some(step) = self.confirmed_step(group).await else {
                return;
            };
            if let Err(error) = self.take_step(group, step).await {
                tracing::info!(group = %group.id(), %error, "could not change the membership of the group; will retry");
                return;
            }
            tokio::time::sleep(STEP_PAUSE).await;
        }
    }

    /// Returns the next step according to a membership that is at least as recent as any that an
    /// earlier leader acted on. An outdated placement could add a node that is deleting its replica.
    async fn confirmed_step(&self, group: &RaftGroup) -> Option<Step> {
        let term = group.leadership().term;
        self.next_group_step(group)?;
        self.node.meta.confirm().await.ok()?;
        let step = self.next_group_step(group);
        step.filter(|_| group.leadership().term == term)
    }

    fn next_group_step(&self, group: &RaftGroup) -> Option<Step> {
        if !group.can_serve_locally() {
            return None;
        }
        let (membership, observed) = (self.node.membership.get(), observed(group));
        let ready = self.ready(observed.matched_indexes.keys().copied());
        plan::group_step(&membership, group.id(), &observed, &ready)
    }

    async fn take_step(&self, group: &RaftGroup, step: Step) -> Result<(), String> {
        let id = group.id();
        match step {
            Step::Change(change) => {
                tracing::info!(group = %id, "{change}");
                let changed = match change {
                    MembershipChange::AddLearners(nodes) => group.add_learners(nodes).await,
                    MembershipChange::RemoveLearners(nodes) => group.remove_learners(nodes).await,
                    MembershipChange::SetVoters(nodes) => group.set_voters(nodes).await,
                };
                changed.map_err(|error| error.to_string())
            }
            Step::TransferLeadership(to) => {
                tracing::info!(group = %id, %to, "transferring leadership before this node leaves the group");
                let transferred = group.transfer_leadership(to).await;
                transferred.map_err(|error| error.to_string())
            }
            Step::Settle { version } => {
                // The index must cover the entry that contains the configuration.
                let applied = group.applied_index();
                let Some(index) = applied.filter(|_| group.has_applied_membership(applied)) else {
                    return Ok(());
                };
                let settle = PlacementChange::Settle {
                    group: id,
                    version,
                    index,
                };
                let proposed = self
                    .node
                    .meta
                    .propose(&Command::ChangePlacement(settle))
                    .await;
                proposed.map(drop).map_err(|error| error.to_string())
            }
        }
    }
}

pub(super) fn observed(group: &RaftGroup) -> ObservedGroup {
    let (newest, is_committed) = group.newest_membership();
    let replicas = group.replication().into_iter();
    let matched = replicas.filter_map(|replica| Some((replica.node, replica.matched_index?)));
    ObservedGroup {
        leader: group.node(),
        membership: newest,
        is_committed,
        last_log_index: group.last_log_index().unwrap_or(0),
        matched_indexes: matched.collect(),
    }
}
