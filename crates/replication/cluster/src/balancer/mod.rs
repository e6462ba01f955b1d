//! Brings leaderships back to the nodes that should have them, after restarts and elections.
//!
//! Each node gives away what it leads itself: nobody tells it to, so two never move one group.
//! [`plan`] says what goes where; here is when, one transfer after the other.
//!
//! A member whose wall clock is wrong gets no leadership, and gives away those that it has: something
//! is amiss with that machine. It leads again where no other member can, and when its clock is right. A
//! member in standby gets no leadership either, because it does not replicate.

mod steadiness;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::BoxFuture;
use squorum_consensus::TransferError;
use squorum_meta::plan::{self, Transfer};
use squorum_types::{GroupId, NodeId};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use self::steadiness::Steadiness;
use super::{ClusterView, MembersClock, MembershipWatch};
use crate::stopped;

const INTERVAL: Duration = Duration::from_millis(500);
/// Pause for a group after its transfer has failed.
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(10);

/// The groups of this node, as the balancer needs them.
pub trait Leaderships: Send + Sync + 'static {
    /// The groups that this node leads and serves, in the order of their ids; none if it is not to
    /// give any away now.
    fn led(&self) -> Vec<LedGroup>;

    /// Returns when `to` leads, or when it is known that `to` will not lead yet.
    fn transfer(&self, transfer: Transfer) -> BoxFuture<'_, Result<(), TransferError>>;
}

/// A group that this node leads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LedGroup {
    pub group: GroupId,
    pub last_log_index: u64,
    /// Index of the last entry that each other member surely has.
    pub matched_indexes: BTreeMap<NodeId, u64>,
}

#[derive(Debug)]
pub struct Balancer<L> {
    pub membership: MembershipWatch,
    pub view: ClusterView,
    pub clocks: MembersClock,
    pub leaderships: L,
}

impl<L: Leaderships> Balancer<L> {
    pub async fn run(self, mut shutdown: watch::Receiver<bool>) {
        tokio::select! {
            () = self.balance() => {}
            // A transfer that is under way goes on.
            () = stopped(&mut shutdown) => {}
        }
    }

    /// The members that may lead groups.
    fn members(&self) -> Vec<NodeId> {
        let members = plan::leaders(&self.membership.get());
        let wrong = self.clocks.wrong();
        let is_standby = |node: NodeId| self.view.report(node).is_some_and(|it| it.is_standby());
        let right = members.iter();
        let right = right.filter(|member| !wrong.contains(member) && !is_standby(**member));
        let right: Vec<_> = right.copied().collect();
        if right.is_empty() { members } else { right }
    }

    async fn balance(&self) {
        let mut steadiness = Steadiness::default();
        let mut paused: BTreeMap<GroupId, Instant> = BTreeMap::new();
        loop {
            sleep(INTERVAL).await;
            let now = Instant::now();
            paused.retain(|_, until| *until > now);
            let led = self.leaderships.led();
            steadiness.observe(&led, &self.view, now);
            let led: Vec<_> = led
                .iter()
                .filter(|led| !paused.contains_key(&led.group))
                .map(|led| plan::LedGroup {
                    group: led.group,
                    steady_ms: steadiness.steady_ms(led.group, now),
                })
                .collect();
            let members = self.members();
            let transfers = plan::leader_transfers(self.view.node(), &members, &led);
            let Some(transfer) = transfers.first() else {
                continue;
            };
            let Transfer { group, to } = *transfer;
            match self.leaderships.transfer(*transfer).await {
                Ok(()) => tracing::info!(%group, %to, "leadership went to its preferred node"),
                Err(error) => {
                    tracing::info!(%group, %to, %error, "leadership cannot go to its preferred node");
                    paused.insert(group, Instant::now() + PAUSE_AFTER_FAILURE);
                }
            }
        }
    }
}
