//! Moves the leadership of each Raft group back to its preferred node after restarts and elections.
//!
//! Each node transfers only the groups that it leads, so two nodes never move the same group and no
//! coordinator is needed. [`plan`] chooses the target of each transfer. This module decides when to
//! start the transfers and runs them one at a time.
//!
//! A wrong wall clock suggests a faulty machine, so the balancer moves leadership away from a
//! member whose clock is wrong, and never to it. That member leads again when its clock is
//! corrected, or when no other member can lead. A member in standby is never chosen as a leader
//! either, because it has stopped replicating. Neither is a member that is impaired or recovering,
//! or one whose damaged state store might stop it while it sends a snapshot.

mod steadiness;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::BoxFuture;
use squorum_consensus::TransferError;
use squorum_meta::plan::{self, Transfer};
use squorum_status::Standing;
use squorum_types::{GroupId, NodeId};
use tokio::time::{Instant, sleep};

use self::steadiness::Steadiness;
use super::{ClusterClock, ClusterView, MembershipWatch};

const INTERVAL: Duration = Duration::from_millis(500);
/// Delay before the balancer retries a group whose leadership transfer failed.
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(10);

/// The balancer's interface to the Raft groups on this node.
pub trait Leaderships: Send + Sync + 'static {
    /// Returns the groups for which this node is the active leader, ordered by ID. Returns an empty
    /// list if the node is not currently allowed to transfer leadership.
    fn led(&self) -> Vec<LedGroup>;

    /// Returns `true` if this node has found damage that only a rebuild can repair.
    fn has_store_damage(&self) -> bool {
        false
    }

    /// Transfers the leadership of a group. Completes when the target node is the leader or the
    /// transfer has failed.
    fn transfer(&self, transfer: Transfer) -> BoxFuture<'_, Result<(), TransferError>>;
}

/// A Raft group that this node leads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LedGroup {
    pub group: GroupId,
    /// The other members that have acknowledged entries of this leader.
    pub followers: Vec<NodeId>,
}

#[derive(Debug)]
pub struct Balancer<L> {
    pub membership: MembershipWatch,
    pub view: ClusterView,
    pub clocks: ClusterClock,
    pub leaderships: L,
}

impl<L: Leaderships> Balancer<L> {
    /// Returns the members that are eligible to lead groups.
    fn members(&self) -> Vec<NodeId> {
        let members = plan::leaders(&self.membership.get());
        let wrong = self.clocks.skewed_members();
        let is_unfit = |node: NodeId| match self.view.report(node) {
            Some(report) => report.is_standby() || report.has_store_damage(),
            None => node == self.view.node() && self.leaderships.has_store_damage(),
        };
        let eligible = members.iter();
        let eligible = eligible.filter(|member| !wrong.contains(member) && !is_unfit(**member));
        let eligible: Vec<_> = eligible.copied().collect();
        if eligible.is_empty() {
            members
        } else {
            eligible
        }
    }

    pub async fn run(self) {
        let mut steadiness = Steadiness::default();
        let mut paused: BTreeMap<GroupId, Instant> = BTreeMap::new();
        let mut led_since: BTreeMap<GroupId, Instant> = BTreeMap::new();
        loop {
            sleep(INTERVAL).await;
            let now = Instant::now();
            paused.retain(|_, until| *until > now);
            let led = self.leaderships.led();
            steadiness.observe(&self.view, now);
            led_since.retain(|group, _| led.iter().any(|led| led.group == *group));
            let (members, node) = (self.members(), self.view.node());
            // A node that has to give up its groups cannot wait for the end of a probation.
            let worst = match members.contains(&node) {
                true => Standing::Eligible,
                false => Standing::Recovering,
            };
            let may_lead = |node: &&NodeId| {
                let standing = self.view.successor_standing(**node);
                standing.is_some_and(|it| it <= worst)
            };
            let led = led.iter().filter(|led| !paused.contains_key(&led.group));
            let led = Vec::from_iter(led.map(|led| {
                // A group that has just changed its leader gets some rest before the next change.
                let led_ms = (now - *led_since.entry(led.group).or_insert(now)).as_millis() as u64;
                let followers = led.followers.iter().filter(may_lead);
                let steady_ms =
                    |it: &NodeId| Some((*it, steadiness.steady_ms(*it, now)?.min(led_ms)));
                plan::LedGroup {
                    group: led.group,
                    steady_ms: followers.filter_map(steady_ms).collect(),
                }
            }));
            let transfers =
                plan::leader_transfers(node, &members, &self.membership.get().placement, &led);
            let Some(transfer) = transfers.first() else {
                continue;
            };
            let Transfer { group, to } = *transfer;
            match self.leaderships.transfer(*transfer).await {
                Ok(()) => {
                    tracing::info!(%group, %to, "transferred leadership to the preferred node")
                }
                Err(error) => {
                    tracing::info!(%group, %to, %error, "could not transfer leadership to the preferred node");
                    paused.insert(group, Instant::now() + PAUSE_AFTER_FAILURE);
                }
            }
        }
    }
}
