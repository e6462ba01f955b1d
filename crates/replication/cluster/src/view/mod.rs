//! Detects failed members by tracking which members respond to this node. Also stores their latest
//! reports.
//!
//! 1. A member is only considered alive if it responds to this node's requests, because a response
//!    proves that the network works in both directions. Requests from the member are ignored for
//!    this purpose.
//! 2. When a response arrives, we record the time at which we sent the request, not the current
//!    time. Otherwise, a response that was buffered while this process was paused would make the
//!    member appear alive.
//! 3. In a large cluster, most members are polled only every few seconds. Such a member
//!    stays alive between polls if it responded to the last one and a voter of the metadata group
//!    still reaches it.
//! 4. A member is unreachable after the silence of [`TimeLimits::liveness`]. A cluster of more than
//!    five members polls less often, and extends this time by the difference.
//! 5. A node that was paused has heard from no member. It is cut off, but its requests wait for one
//!    more poll before they fail.

mod candidates;
mod observation;
mod pace;
mod pauses;
mod progress;
mod refresh;
mod table;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_meta::ClusterMembership;
use squorum_types::{GroupId, NodeId, TimeLimits};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

pub(crate) use self::pace::{POLL_INTERVAL, Pace};
use self::pauses::Pauses;
pub use self::progress::Frontier;
use self::table::MemberTable;
use super::fitness::Fitness;
use super::report::NodeReport;

/// The interval at which a request checks for responses while a resumed node polls its peers.
const RECHECK_INTERVAL: Duration = Duration::from_millis(10);

/// This node's view of which members are alive. Cheap to clone.
#[derive(Clone, Debug)]
pub struct ClusterView {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    node: NodeId,
    limits: TimeLimits,
    /// The time at which the view was created. If a member has never responded, this is used in
    /// place of its last response time.
    created_at: Instant,
    // This lock is held only briefly and never across an await point.
    members: Mutex<MemberTable>,
    pauses: Mutex<Pauses>,
    alive: watch::Sender<BTreeSet<NodeId>>,
    /// The IDs of all members except this node.
    others: watch::Sender<BTreeSet<NodeId>>,
    /// Whether another member has reported that this node was removed from the cluster.
    is_removed: watch::Sender<bool>,
    /// Every member that was last polled before this time is polled again immediately.
    wanted_since: watch::Sender<Option<Instant>>,
}

/// The offset of a member's wall clock from this node's clock. A positive value means that the
/// member is ahead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClockOffset {
    pub offset_ms: i64,
    /// Maximum error of the offset.
    pub uncertainty_ms: u64,
}

/// A snapshot of a member's state as seen by this node.
#[derive(Clone, Debug)]
pub struct ObservedMember {
    pub node: NodeId,
    pub is_alive: bool,
    /// Time since the member last responded, or `None` if it has never responded.
    pub last_seen: Option<Duration>,
    /// The member's latest report.
    pub report: Option<Arc<NodeReport>>,
    pub clock_offset: Option<ClockOffset>,
    /// The progress that the replicas in `report` must have reached to be current, if it is known.
    pub frontier: Option<Arc<Frontier>>,
}

impl ObservedMember {
    /// Returns `true` if the member's replica of `group` is current according to its latest report.
    pub fn is_current(&self, group: GroupId) -> bool {
        self.report.as_ref().is_some_and(|report| {
            let mut frontier = self.frontier.iter();
            frontier.all(|it| it.is_reached_by(report, group))
        })
    }

    /// Returns the member's fitness if the member is alive and reports one.
    pub fn fitness(&self) -> Option<&Fitness> {
        let report = self.report.as_ref().filter(|_| self.is_alive)?;
        report.fitness.as_ref()
    }
}

impl ClusterView {
    /// Creates a view for `node`. Must be called from the runtime whose clock the view should use.
    pub fn new(node: NodeId, membership: &ClusterMembership, limits: TimeLimits) -> ClusterView {
        let view = ClusterView {
            inner: Arc::new(Inner {
                node,
                created_at: Instant::now(),
                limits,
                members: Mutex::new(MemberTable {
                    limits,
                    ..MemberTable::default()
                }),
                pauses: Mutex::default(),
                alive: watch::Sender::new(BTreeSet::from([node])),
                others: watch::Sender::default(),
                is_removed: watch::Sender::new(false),
                wanted_since: watch::Sender::default(),
            }),
        };
        view.set_membership(membership);
        view
    }

    /// Replaces the set of members.
    pub fn set_membership(&self, membership: &ClusterMembership) {
        let others = {
            let mut members = self.inner.members.lock();
            members.set_membership(self.inner.node, membership);
            members.others.keys().copied().collect()
        };
        self.inner.others.send_replace(others);
        self.publish_alive();
    }

    pub fn node(&self) -> NodeId {
        self.inner.node
    }

    pub fn limits(&self) -> TimeLimits {
        self.inner.limits
    }

    /// Returns the IDs of all members except this node.
    pub(super) fn others(&self) -> Vec<NodeId> {
        self.inner.members.lock().others.keys().copied().collect()
    }

    pub(super) fn membership(&self) -> Arc<ClusterMembership> {
        Arc::clone(&self.inner.members.lock().membership)
    }

    /// Returns `true` if the cluster is so small that every member is polled in every interval.
    pub(super) fn polls_all_constantly(&self) -> bool {
        self.inner.members.lock().paces.is_empty()
    }

    /// Returns the members whose clocks define the cluster's time. This may include this node.
    pub(super) fn timekeepers(&self) -> Vec<NodeId> {
        let members = self.inner.members.lock();
        let meta = members.membership.placement.group(GroupId::META);
        meta.iter().flat_map(|it| &it.replicas).copied().collect()
    }

    /// Returns how often this node should poll `node`.
    pub(super) fn pace(&self, node: NodeId) -> Pace {
        self.inner.members.lock().pace(node)
    }

    /// Returns a receiver that tracks the IDs of all members except this node.
    pub(super) fn watch_others(&self) -> watch::Receiver<BTreeSet<NodeId>> {
        self.inner.others.subscribe()
    }

    pub(super) fn mark_removed(&self) {
        self.inner.is_removed.send_replace(true);
    }

    /// Waits until another member reports that this node was removed from the cluster.
    pub async fn wait_until_removed(&self) {
        let mut removed = self.inner.is_removed.subscribe();
        // This cannot fail, because `self` owns the sender.
        let _ = removed.wait_for(|removed| *removed).await;
    }

    /// Returns `true` if any other member has ever responded.
    pub fn has_reached_any_peer(&self) -> bool {
        let members = self.inner.members.lock();
        members
            .others
            .values()
            .any(|other| other.last_seen_at.is_some())
    }

    /// Returns the time since `node` was last known to be alive. For this node, the result is always
    /// zero.
    pub fn last_seen(&self, node: NodeId) -> Option<Duration> {
        if node == self.inner.node {
            return Some(Duration::ZERO);
        }
        let members = self.inner.members.lock();
        let last_seen_at = members.others.get(&node)?.seen_at()?;
        Some(Instant::now().saturating_duration_since(last_seen_at))
    }

    /// Returns how long it has been since `node` last responded. If it has never responded, the
    /// time is measured from when it was added to the view.
    pub fn silence(&self, node: NodeId) -> Duration {
        let members = self.inner.members.lock();
        let other = members.others.get(&node);
        let since = other.map(|other| other.silent_since());
        since.map_or(Duration::ZERO, |since| {
            Instant::now().saturating_duration_since(since)
        })
    }

    pub fn is_alive(&self, node: NodeId) -> bool {
        let members = self.inner.members.lock();
        let other = members.others.get(&node);
        node == self.inner.node || other.is_some_and(|it| it.is_alive(Instant::now()))
    }

    /// Returns `false` if `group` has no live majority while the rest of the cluster may still
    /// work. This is cheap enough to call for every request.
    ///
    /// A member that was added to the view within the liveness timeout counts as alive, so
    /// a node that has just started does not skip any group.
    pub fn is_group_available(&self, group: GroupId) -> bool {
        let members = self.inner.members.lock();
        let group = members.membership.placement.group(group);
        let Some(group) = group.filter(|_| !members.membership.is_fully_replicated()) else {
            return true;
        };
        let now = Instant::now();
        let may_be_alive = |node: &&NodeId| match members.others.get(node) {
            Some(other) => other.unreachable_at() > now,
            None => **node == self.inner.node,
        };
        group.replicas.iter().filter(may_be_alive).count() >= majority(group.replicas.len())
    }

    /// Returns the members that have a nearly full disk or a cut link, if this node is a metadata
    /// voter in a large cluster. Nodes that rarely poll those members learn from this list that they
    /// must do so now.
    pub fn members_to_watch(&self) -> Vec<NodeId> {
        self.inner.members.lock().members_to_watch(self.inner.node)
    }

    /// Waits until `node` has not responded for the liveness timeout. For a member that has never
    /// responded, the time is measured from when it was added to the view.
    ///
    /// Never completes if `node` is this node, and completes immediately if `node` is not a member.
    pub async fn wait_until_unreachable(&self, node: NodeId) {
        if node == self.inner.node {
            return std::future::pending().await;
        }
        // Check the deadline again after sleeping, because a response may have extended it.
        while let Some(at) = self.unreachable_at(node).filter(|at| *at > Instant::now()) {
            sleep_until(at).await;
        }
    }

    fn unreachable_at(&self, node: NodeId) -> Option<Instant> {
        let members = self.inner.members.lock();
        Some(members.others.get(&node)?.unreachable_at())
    }

    /// Returns the latest report from `node`. In a large cluster, it can be about ten
    /// seconds old if this node shares no shard with `node`. See [`Self::refresh`].
    pub fn report(&self, node: NodeId) -> Option<Arc<NodeReport>> {
        let members = self.inner.members.lock();
        members.others.get(&node)?.report.clone()
    }

    /// Returns `true` if this node has been unable to reach a majority of the metadata group's
    /// voters for the liveness timeout. The node itself counts toward the majority if
    /// it is a voter.
    ///
    /// A node that has just started gets the same amount of time to reach its peers. A single-node
    /// cluster is never cut off. A node that has been removed from the cluster is always cut off.
    pub fn is_cut_off(&self) -> bool {
        self.cut_off_at().is_some_and(|at| at <= Instant::now())
    }

    /// Like [`Self::is_cut_off`], but a node that has just resumed from a pause first waits for the
    /// result of polling its peers. Use this to decide whether a request fails.
    pub async fn remains_cut_off(&self) -> bool {
        let mut deadline = None;
        while self.is_cut_off() {
            deadline = deadline.or_else(|| self.gives_up_at());
            if deadline.is_some_and(|at| at <= Instant::now()) {
                return true;
            }
            tokio::time::sleep(RECHECK_INTERVAL).await;
        }
        false
    }

    /// Waits until this node [remains cut off](Self::remains_cut_off).
    pub async fn cut_off(&self) {
        // Check the deadline again after sleeping, because a response may have extended it.
        loop {
            match self.gives_up_at() {
                Some(at) if at <= Instant::now() => return,
                Some(at) => sleep_until(at).await,
                None => return std::future::pending().await,
            }
        }
    }

    /// Returns the time at which requests fail if no further responses arrive.
    fn gives_up_at(&self) -> Option<Instant> {
        let resumed_at = self.inner.pauses.lock().resumed_at(Instant::now());
        let polled_at = resumed_at.map(|at| at + self.inner.limits.poll());
        self.cut_off_at().map(|at| at.max(polled_at.unwrap_or(at)))
    }

    /// Records that this process is running. Must be called once per [`POLL_INTERVAL`].
    pub(super) fn tick(&self) {
        self.inner.pauses.lock().tick(Instant::now());
    }

    /// Returns the time at which this node will be cut off if no further responses arrive, or
    /// `None` if it is the only member.
    fn cut_off_at(&self) -> Option<Instant> {
        if *self.inner.is_removed.borrow() {
            return Some(self.inner.created_at);
        }
        let members = self.inner.members.lock();
        let needed = members.voters_needed(self.inner.node);
        let mut deadlines: Vec<_> = members
            .other_voters()
            .map(|other| other.last_seen_at.unwrap_or(self.inner.created_at) + other.timeout)
            .collect();
        deadlines.sort_unstable_by(|a, b| b.cmp(a));
        deadlines.get(needed.checked_sub(1)?).copied()
    }

    /// Returns the members that are alive, including this node.
    pub fn alive(&self) -> BTreeSet<NodeId> {
        let now = Instant::now();
        let members = self.inner.members.lock();
        let others = members.others.iter();
        let alive = others.filter(|(_, other)| other.is_alive(now));
        let alive = alive.map(|(node, _)| *node);
        alive.chain([self.inner.node]).collect()
    }

    /// Returns a receiver that tracks the set of live members, including this node. Changes are
    /// published after a short delay.
    pub fn watch_alive(&self) -> watch::Receiver<BTreeSet<NodeId>> {
        self.inner.alive.subscribe()
    }

    /// Returns the state of all members, ordered by ID. `own` is this node's current report.
    pub fn observed(&self, own: NodeReport) -> Vec<ObservedMember> {
        let now = Instant::now();
        let members = self.inner.members.lock();
        let own = ObservedMember {
            node: self.inner.node,
            is_alive: true,
            last_seen: Some(Duration::ZERO),
            report: Some(Arc::new(own)),
            clock_offset: None,
            // A node that has just started must at least reach the first progress that it saw.
            frontier: (members.frontiers.before(now, members.limits.tolerance()))
                .or_else(|| members.frontiers.oldest()),
        };
        let others = members.others.keys();
        let observed = others.filter_map(|node| members.observed(*node, now));
        let mut observed: Vec<_> = observed.chain([own]).collect();
        observed.sort_by_key(|member| member.node);
        observed
    }

    /// Records a member's response to a request that was sent at `sent_at`.
    pub(super) fn record_response(
        &self,
        node: NodeId,
        sent_at: Instant,
        report: NodeReport,
        clock_offset: ClockOffset,
    ) {
        {
            let mut members = self.inner.members.lock();
            let Some(other) = members.others.get_mut(&node) else {
                return;
            };
            other.record_response(sent_at, report, clock_offset);
            members.update_relays(node);
            if members.frontiers.is_empty() {
                members.record_progress(&[]);
            }
        }
        self.publish_alive();
    }

    /// Records that a member did not respond to a request.
    pub(super) fn record_failure(&self, node: NodeId) {
        if let Some(other) = self.inner.members.lock().others.get_mut(&node) {
            other.is_responding = false;
        }
    }

    /// Notifies watchers if the set of live members has changed.
    pub(super) fn publish_alive(&self) {
        let alive = self.alive();
        self.inner.alive.send_if_modified(|current| {
            let changed = *current != alive;
            *current = alive;
            changed
        });
    }
}

pub(super) fn majority(members: usize) -> usize {
    members / 2 + 1
}

#[cfg(test)]
mod tests;
