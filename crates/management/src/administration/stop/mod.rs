//! Answers whether a member may stop now, and grants it a stop permit.

mod decide;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::Frontier;
use squorum_meta::command::RemoveRejection;
use squorum_meta::{ClusterMembership, Command, Outcome, StopPermit};
use squorum_types::NodeId;
use tokio::time::{Instant, sleep};

use self::decide::Evidence;
pub use self::decide::{Shortcoming, StopAnswer};
use super::guard::Checked;
use super::members::unexpected;
use super::{Administration, AdministrationError};

/// Time after which a permit ends if its holder has not restarted.
const PERMIT_MS: u64 = 5 * 60 * 1_000;
const POLL_PAUSE: Duration = Duration::from_millis(200);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopMode {
    /// Records nothing, so another member may get the same answer at the same time.
    Check,
    Permit,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StopDecision {
    pub answer: StopAnswer,
    /// Whether a permit was recorded. This needs a majority and feature level 13.
    pub has_permit: bool,
}

impl Administration {
    /// Decides whether `node` may stop without stalling any of its groups.
    pub async fn prepare_stop(
        &self,
        node: NodeId,
        mode: StopMode,
    ) -> Result<StopDecision, AdministrationError> {
        let check = |membership: Arc<ClusterMembership>| async move {
            membership
                .member(node)
                .ok_or(RemoveRejection::NoSuchMember(node))?;
            let answer = self.answer_stop(&membership, node).await;
            let has_permit = mode == StopMode::Permit && !matches!(answer, StopAnswer::Wait { .. });
            let decision = StopDecision { answer, has_permit };
            let command = Command::SetStopPermit(node, Some(self.new_permit(node)));
            Ok(match has_permit {
                true => Checked::Propose(command, decision),
                false => Checked::Done(decision),
            })
        };
        match self.guarded(check).await {
            Ok((Outcome::Done, decision)) => Ok(decision),
            Ok((other, _)) => Err(unexpected(&other).into()),
            // A node that is cut off knows nothing about the needs of another one.
            Err(AdministrationError::Service(_))
                if self.node.view.is_cut_off() && node == self.node.members.node_id() =>
            {
                Ok(StopDecision {
                    answer: self.answer_while_cut_off().await,
                    has_permit: false,
                })
            }
            Err(error) => Err(error),
        }
    }

    /// Ends the stop permit of `node`, if it holds one.
    pub async fn cancel_stop(&self, node: NodeId) -> Result<(), AdministrationError> {
        let check = |membership: Arc<ClusterMembership>| async move {
            let member = membership.member(node);
            Ok::<_, AdministrationError>(
                match member
                    .ok_or(RemoveRejection::NoSuchMember(node))?
                    .stop_permit
                {
                    Some(_) => Checked::Propose(Command::SetStopPermit(node, None), ()),
                    None => Checked::Done(()),
                },
            )
        };
        match self.guarded(check).await?.0 {
            Outcome::Done => Ok(()),
            other => Err(unexpected(&other).into()),
        }
    }

    /// Polls the voters at least twice: first to learn how far their groups have come, and then to see
    /// which of them have caught up with that.
    ///
    /// Earlier reports are useless here. A member's permit ends when it restarts, and its last report
    /// from before the restart shows it as current.
    async fn answer_stop(&self, membership: &ClusterMembership, node: NodeId) -> StopAnswer {
        let (members, limits) = (&self.node.members, self.node.gateway().time_limits());
        let groups = membership.placement.iter();
        let own = groups.filter(|(_, placed)| placed.holders.contains(&node));
        let holders = BTreeSet::from_iter(own.flat_map(|(_, it)| it.holders.iter().copied()));
        let first = members.new_reports(&holders).await;
        let frontier = Frontier::of(first.values().flat_map(|it| &it.groups));
        let (running, started) = (first.into_keys().collect(), Instant::now());
        loop {
            let evidence = Evidence {
                membership,
                reports: &members.new_reports(&running).await,
                frontier: &frontier,
                limits,
                expects_fitness: true,
            };
            let answer = evidence.decide(node);
            let may_catch_up = matches!(
                answer,
                StopAnswer::Wait {
                    reason: Shortcoming::Behind,
                    ..
                }
            );
            if !may_catch_up || started.elapsed() >= limits.tolerance() {
                return answer;
            }
            sleep(POLL_PAUSE).await;
        }
    }

    /// A node that reaches no majority can get no permit, but its shards may still depend on it.
    async fn answer_while_cut_off(&self) -> StopAnswer {
        let membership = self.node.membership.get();
        let nodes = membership.members.iter().map(|it| it.node).collect();
        let evidence = Evidence {
            membership: &membership,
            reports: &self.node.members.new_reports(&nodes).await,
            frontier: &Frontier::default(),
            limits: self.node.gateway().time_limits(),
            expects_fitness: false,
        };
        evidence.decide_while_cut_off()
    }

    fn new_permit(&self, node: NodeId) -> StopPermit {
        let members = &self.node.members;
        // Behind a cut link, the member may have restarted unnoticed. A counter that is too low would
        // end the permit at once, so let that permit expire instead.
        let is_cut = (members.view.fitness()).is_some_and(|it| it.cut_members.contains(&node));
        let boot_count = members.boot_count(node).filter(|_| !is_cut);
        StopPermit {
            boot_count: boot_count.unwrap_or(u64::MAX),
            expires_at: self.node.meta.wall().plus_ms(PERMIT_MS),
        }
    }
}
