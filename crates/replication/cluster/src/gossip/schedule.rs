//! Waits for the next poll of one member.

use std::time::Duration;

use squorum_types::NodeId;
use tokio::sync::watch;
use tokio::time::{Instant, Interval, MissedTickBehavior, interval, sleep, sleep_until};

use super::Gossip;
use crate::view::{POLL_INTERVAL, Pace};

/// Delay before polling a member again while that member is still verifying this node's identity.
const PENDING_RETRY_DELAY: Duration = Duration::from_millis(50);

pub(super) struct Schedule<'a> {
    gossip: &'a Gossip,
    node: NodeId,
    ticks: Interval,
    wanted_since: watch::Receiver<Option<Instant>>,
    created_at: Instant,
    polled_at: Option<Instant>,
    /// Whether this node was participating in the cluster at the time of the last poll.
    was_participating: bool,
}

impl<'a> Schedule<'a> {
    pub(super) fn new(gossip: &'a Gossip, node: NodeId) -> Schedule<'a> {
        let mut ticks = interval(POLL_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Schedule {
            gossip,
            node,
            ticks,
            wanted_since: gossip.view.watch_wanted_since(),
            created_at: Instant::now(),
            polled_at: None,
            was_participating: false,
        }
    }

    /// Waits until the member should be polled, and returns its current pace.
    pub(super) async fn next_poll(&mut self) -> Pace {
        let pace = loop {
            if let Some(pace) = self.wait_briefly().await {
                break pace;
            }
        };
        self.polled_at = Some(Instant::now());
        self.was_participating = self.gossip.incarnations.admissions.is_participating();
        pace
    }

    /// Waits for at most one interval, because the pace may change at any time. Returns the pace if
    /// a poll is due.
    async fn wait_briefly(&mut self) -> Option<Pace> {
        let (gossip, node, polled_at) = (self.gossip, self.node, self.polled_at);
        let pace = match self.is_being_checked() {
            true => Pace::Constant,
            false => gossip.view.pace(node),
        };
        let due = polled_at.map_or(self.created_at, |at| {
            self.created_at + pace.next_poll(at - self.created_at)
        });
        let is_constant = pace == Pace::Constant;
        let timer = async {
            match is_constant {
                true => drop(self.ticks.tick().await),
                false => sleep_until(due.min(Instant::now() + POLL_INTERVAL)).await,
            }
        };
        let is_due = tokio::select! {
            () = timer => is_constant || due <= Instant::now(),
            () = identity_check_pending(gossip, node) => {
                gossip.view.polls_all_constantly() || self.is_being_checked()
            }
            true = is_wanted(&mut self.wanted_since, polled_at) => true,
        };
        is_due.then_some(pace)
    }

    /// Returns `true` if this node or the member is waiting for the other to verify its identity or
    /// its history.
    fn is_being_checked(&self) -> bool {
        let incarnations = &self.gossip.incarnations;
        incarnations.admissions.is_participating() != self.was_participating
            || incarnations.is_checking(self.node)
    }
}

/// Waits until a caller needs a newer report than the one requested at `polled_at`.
async fn is_wanted(
    since: &mut watch::Receiver<Option<Instant>>,
    polled_at: Option<Instant>,
) -> bool {
    since.wait_for(|since| *since > polled_at).await.is_ok()
}

/// Waits until `node` may have to be polled ahead of schedule. This happens when either this node
/// or a peer is waiting for its identity to be verified.
async fn identity_check_pending(gossip: &Gossip, node: NodeId) {
    let own = async {
        match gossip.incarnations.admissions.is_pending(node) {
            true => sleep(PENDING_RETRY_DELAY).await,
            false => std::future::pending().await,
        }
    };
    tokio::select! {
        () = own => {}
        () = gossip.incarnations.claims.notified() => {}
    }
}
