//! Detects failed members by tracking which members respond to this node. Also stores their latest
//! reports.
//!
//! 1. A member is only considered alive if it responds to this node's requests, because a response
//!    proves that the network works in both directions. Requests from the member are ignored for
//!    this purpose.
//! 2. When a response arrives, we record the time at which we sent the request, not the current
//!    time. Otherwise, a response that was buffered while this process was paused would make the
//!    member appear alive.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_meta::{ClusterMembership, Placement};
use squorum_types::{GroupId, NodeId};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::report::NodeReport;

/// Time without a response after which a member is considered unreachable.
pub const LIVENESS_TIMEOUT: Duration = Duration::from_secs(1);

/// This node's view of which members are alive. Cheap to clone.
#[derive(Clone, Debug)]
pub struct ClusterView {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    node: NodeId,
    /// The time at which the view was created. If a member has never responded, this is used in
    /// place of its last response time.
    created_at: Instant,
    // This lock is held only briefly and never across an await point.
    members: Mutex<MemberTable>,
    alive: watch::Sender<BTreeSet<NodeId>>,
    /// The IDs of all members except this node.
    others: watch::Sender<BTreeSet<NodeId>>,
    /// Whether another member has reported that this node was removed from the cluster.
    is_removed: watch::Sender<bool>,
}

#[derive(Debug, Default)]
struct MemberTable {
    others: BTreeMap<NodeId, Observation>,
    /// The members that count toward a majority.
    active: BTreeSet<NodeId>,
    placement: Option<Placement>,
}

/// The latest information about another member.
#[derive(Clone, Debug)]
struct Observation {
    /// The time at which the member was added to the view. Until the member first responds, its
    /// timeout is measured from this point.
    known_since: Instant,
    last_seen_at: Option<Instant>,
    report: Option<Arc<NodeReport>>,
    clock_offset: Option<ClockOffset>,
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
    /// Whether the member is active and therefore counts toward a majority.
    pub is_active: bool,
    pub is_alive: bool,
    /// Time since the member last responded, or `None` if it has never responded.
    pub last_seen: Option<Duration>,
    /// The member's latest report.
    pub report: Option<Arc<NodeReport>>,
    pub clock_offset: Option<ClockOffset>,
}

impl ClusterView {
    /// Creates a view for `node`. Must be called from the runtime whose clock the view should use.
    pub fn new(node: NodeId, membership: &ClusterMembership) -> ClusterView {
        let view = ClusterView {
            inner: Arc::new(Inner {
                node,
                created_at: Instant::now(),
                members: Mutex::default(),
                alive: watch::Sender::new(BTreeSet::from([node])),
                others: watch::Sender::default(),
                is_removed: watch::Sender::new(false),
            }),
        };
        view.set_membership(membership);
        view
    }

    /// Replaces the set of members.
    pub fn set_membership(&self, membership: &ClusterMembership) {
        let others = membership.members.iter().map(|member| member.node);
        let others: BTreeSet<_> = others.filter(|node| *node != self.inner.node).collect();
        {
            let mut members = self.inner.members.lock();
            members.others.retain(|node, _| others.contains(node));
            for node in &others {
                let new = members.others.entry(*node);
                new.or_insert_with(Observation::new);
            }
            members.active = membership.active_set();
            members.placement.clone_from(&membership.placement);
        }
        self.inner.others.send_replace(others);
        self.publish_alive();
    }

    pub fn node(&self) -> NodeId {
        self.inner.node
    }

    /// Returns the IDs of all members except this node.
    pub(super) fn others(&self) -> Vec<NodeId> {
        self.inner.members.lock().others.keys().copied().collect()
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

    /// Returns the time since `node` last responded. For this node, the result is always zero.
    pub fn last_seen(&self, node: NodeId) -> Option<Duration> {
        if node == self.inner.node {
            return Some(Duration::ZERO);
        }
        let members = self.inner.members.lock();
        let last_seen_at = members.others.get(&node)?.last_seen_at?;
        Some(Instant::now().saturating_duration_since(last_seen_at))
    }

    /// Returns how long it has been since `node` last responded. If it has never responded, the
    /// time is measured from when it was added to the view.
    pub fn silence(&self, node: NodeId) -> Duration {
        let members = self.inner.members.lock();
        let other = members.others.get(&node);
        let since = other.map(|other| other.last_seen_at.unwrap_or(other.known_since));
        since.map_or(Duration::ZERO, |since| {
            Instant::now().saturating_duration_since(since)
        })
    }

    pub fn is_alive(&self, node: NodeId) -> bool {
        self.last_seen(node)
            .is_some_and(|silence| silence < LIVENESS_TIMEOUT)
    }

    /// Returns `false` if the cluster has a placement and no majority of the replicas of `group` is
    /// alive. This is cheap enough to call for every request.
    ///
    /// A member that was added to the view less than [`LIVENESS_TIMEOUT`] ago counts as alive, so
    /// a node that has just started does not skip any group.
    pub fn is_group_available(&self, group: GroupId) -> bool {
        let members = self.inner.members.lock();
        let Some(group) = members.placement.as_ref().and_then(|it| it.group(group)) else {
            return true;
        };
        let now = Instant::now();
        let may_be_alive = |node: &&NodeId| match members.others.get(node) {
            Some(other) => other.unreachable_at() > now,
            None => **node == self.inner.node,
        };
        group.replicas.iter().filter(may_be_alive).count() >= majority(group.replicas.len())
    }

    /// Waits until `node` has not responded for [`LIVENESS_TIMEOUT`]. For a member that has never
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

    /// Returns how many entries `node` is behind in the group where it lags the most. The lag is
    /// calculated by comparing the applied indexes in the latest reports from this node's peers.
    pub(super) fn entries_behind(&self, node: NodeId) -> u64 {
        let members = self.inner.members.lock();
        let others = members.others.values();
        let reports: Vec<_> = others.filter_map(|other| other.report.as_deref()).collect();
        let Some(own) = reports.iter().find(|report| report.node == node) else {
            return 0;
        };
        let behind = own.groups.iter().map(|own| {
            let applied = reports.iter().filter_map(|report| {
                let mut groups = report.groups.iter();
                let group = groups.find(|group| group.group == own.group)?;
                Some(group.applied_index)
            });
            let furthest = applied.max().unwrap_or(0);
            furthest.saturating_sub(own.applied_index)
        });
        behind.max().unwrap_or(0)
    }

    /// Returns the latest report from `node`.
    pub fn report(&self, node: NodeId) -> Option<Arc<NodeReport>> {
        let members = self.inner.members.lock();
        members.others.get(&node)?.report.clone()
    }

    /// Returns `true` if this node has been unable to reach a majority of the active members for
    /// [`LIVENESS_TIMEOUT`]. The node itself counts toward the majority if it is active.
    ///
    /// A node that has just started gets the same amount of time to reach its peers. A single-node
    /// cluster is never cut off. A node that has been removed from the cluster is always cut off.
    pub fn is_cut_off(&self) -> bool {
        self.cut_off_at().is_some_and(|at| at <= Instant::now())
    }

    /// Waits until this node [is cut off](Self::is_cut_off).
    pub async fn cut_off(&self) {
        // Check the deadline again after sleeping, because a response may have extended it.
        loop {
            match self.cut_off_at() {
                Some(at) if at <= Instant::now() => return,
                Some(at) => sleep_until(at).await,
                None => return std::future::pending().await,
            }
        }
    }

    /// Returns the time at which this node will be cut off if no further responses arrive, or
    /// `None` if it is the only member.
    fn cut_off_at(&self) -> Option<Instant> {
        if *self.inner.is_removed.borrow() {
            return Some(self.inner.created_at);
        }
        let members = self.inner.members.lock();
        let is_active = members.active.contains(&self.inner.node);
        let needed = majority(members.active.len()) - usize::from(is_active);
        let seen = members.others.iter();
        let seen = seen.filter(|(node, _)| members.active.contains(node));
        let mut seen: Vec<_> = seen
            .map(|(_, other)| other.last_seen_at.unwrap_or(self.inner.created_at))
            .collect();
        seen.sort_unstable_by(|a, b| b.cmp(a));
        let last_needed = seen.get(needed.checked_sub(1)?)?;
        Some(*last_needed + LIVENESS_TIMEOUT)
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
        let is_active = |node: &NodeId| members.active.contains(node);
        let own = ObservedMember {
            node: self.inner.node,
            is_active: is_active(&self.inner.node),
            is_alive: true,
            last_seen: Some(Duration::ZERO),
            report: Some(Arc::new(own)),
            clock_offset: None,
        };
        let others = members.others.iter();
        let observed = others.map(|(node, other)| other.observed(*node, is_active(node), now));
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
            other.last_seen_at = other.last_seen_at.max(Some(sent_at));
            other.report = Some(Arc::new(report));
            other.clock_offset = Some(clock_offset);
        }
        self.publish_alive();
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

impl Observation {
    fn new() -> Observation {
        Observation {
            known_since: Instant::now(),
            last_seen_at: None,
            report: None,
            clock_offset: None,
        }
    }

    fn unreachable_at(&self) -> Instant {
        self.last_seen_at.unwrap_or(self.known_since) + LIVENESS_TIMEOUT
    }

    fn is_alive(&self, now: Instant) -> bool {
        self.last_seen_at
            .is_some_and(|at| now.saturating_duration_since(at) < LIVENESS_TIMEOUT)
    }

    fn observed(&self, node: NodeId, is_active: bool, now: Instant) -> ObservedMember {
        let since = |at: Instant| now.saturating_duration_since(at);
        ObservedMember {
            node,
            is_active,
            is_alive: self.is_alive(now),
            last_seen: self.last_seen_at.map(since),
            report: self.report.clone(),
            clock_offset: self.clock_offset,
        }
    }
}

pub(super) fn majority(members: usize) -> usize {
    members / 2 + 1
}

#[cfg(test)]
mod tests {
    use squorum_meta::MemberState;
    use squorum_types::Timestamp;

    use super::*;
    use crate::testing::membership_of;

    const OFFSET: ClockOffset = ClockOffset {
        offset_ms: 3,
        uncertainty_ms: 1,
    };

    fn report(node: u64) -> NodeReport {
        NodeReport {
            name: String::new(),
            zone: String::new(),
            node: NodeId(node),
            address: None,
            version: "1".to_owned(),
            wall_clock: Timestamp(0),
            groups: Vec::new(),
            disk: None,
            has_started: true,
            feature_level: 2,
            stored_feature_level: 2,
            reachable_members: BTreeSet::new(),
            usable_bytes: None,
            state_failure: None,
            rejected: Vec::new(),
            master_keys: Vec::new(),
            uses_peer_tls: false,
            encryption: Default::default(),
            load: Vec::new(),
            space: None,
            push: None,
        }
    }

    fn view(node: u64, members: &[u64]) -> ClusterView {
        ClusterView::new(NodeId(node), &membership_of(members.iter().copied()))
    }

    fn respond(view: &ClusterView, node: u64) {
        view.record_response(NodeId(node), Instant::now(), report(node), OFFSET);
    }

    async fn advance(milliseconds: u64) {
        tokio::time::advance(Duration::from_millis(milliseconds)).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_alone_is_never_cut_off() {
        let view = view(1, &[1]);
        advance(1_000_000).await;
        assert!(!view.is_cut_off() && view.is_alive(NodeId(1)));
        let never = tokio::time::timeout(Duration::from_secs(3600), view.cut_off());
        assert!(never.await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_is_cut_off_a_second_after_it_last_reached_a_majority() {
        let view = view(2, &[1, 2, 3]);
        assert!(!view.is_alive(NodeId(1)) && !view.is_cut_off());
        advance(900).await;
        respond(&view, 3);
        assert!(view.is_alive(NodeId(3)) && !view.is_alive(NodeId(1)));
        advance(600).await;
        respond(&view, 1);
        advance(900).await;
        // Node 3 has timed out, but this node and node 1 still form a majority.
        assert!(!view.is_alive(NodeId(3)) && !view.is_cut_off());
        let before = Instant::now();
        view.cut_off().await;
        assert_eq!(before.elapsed().as_millis(), 100);
        assert!(view.is_cut_off());
        respond(&view, 3);
        assert!(!view.is_cut_off());
    }

    /// Simulates a paused process that reads a buffered response long after it sent the request.
    #[tokio::test(start_paused = true)]
    async fn a_delayed_response_does_not_make_a_member_alive() {
        let view = view(1, &[1, 2]);
        let sent_at = Instant::now();
        advance(30_000).await;
        view.record_response(NodeId(2), sent_at, report(2), OFFSET);
        assert!(view.is_cut_off() && !view.is_alive(NodeId(2)));
    }

    /// A member that has not responded yet gets a grace period. Without it, a node that has just
    /// started would consider all of its peers unreachable, and would let an operator treat a
    /// running member as lost.
    #[tokio::test(start_paused = true)]
    async fn a_member_that_never_responded_times_out_after_a_second() {
        let view = view(1, &[1, 2, 3]);
        let elapsed_ms = async |node| {
            let before = Instant::now();
            view.wait_until_unreachable(NodeId(node)).await;
            before.elapsed().as_millis()
        };
        advance(400).await;
        view.set_membership(&membership_of(1..=4));
        assert_eq!(elapsed_ms(2).await, 600);
        assert_eq!(elapsed_ms(4).await, 400);
        respond(&view, 3);
        let responses = async {
            advance(700).await;
            respond(&view, 3);
        };
        let (unreachable_after, ()) = tokio::join!(elapsed_ms(3), responses);
        assert_eq!(unreachable_after, 1_700);
        assert_eq!(elapsed_ms(9).await, 0);
        let never = tokio::time::timeout(
            Duration::from_secs(3600),
            view.wait_until_unreachable(NodeId(1)),
        );
        assert!(never.await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn watchers_are_notified_of_liveness_changes() {
        let view = view(1, &[1, 2]);
        let mut alive = view.watch_alive();
        respond(&view, 2);
        assert_eq!(alive.borrow_and_update().len(), 2);
        advance(1_000).await;
        view.publish_alive();
        assert_eq!(alive.borrow_and_update().len(), 1);
        let member = &view.observed(report(1))[1];
        assert_eq!(member.last_seen, Some(LIVENESS_TIMEOUT));
        assert!(!member.is_alive && member.report.is_some());
        respond(&view, 2);
        assert!(alive.has_changed().unwrap_or(false));
    }

    #[tokio::test(start_paused = true)]
    async fn only_active_members_count_for_a_majority() {
        let view = view(4, &[1, 2, 3]);
        let mut membership = membership_of(1..=4);
        membership.members[3].state = MemberState::Joining;
        view.set_membership(&membership);
        advance(900).await;
        respond(&view, 1);
        advance(200).await;
        // This node is still joining and does not count toward the majority, so it must reach two
        // of the three active members.
        assert!(view.is_cut_off());
        respond(&view, 2);
        assert!(!view.is_cut_off());
        membership.members.remove(1);
        view.set_membership(&membership);
        assert!(!view.is_alive(NodeId(2)) && view.is_cut_off());
        respond(&view, 3);
        assert!(!view.is_cut_off());
    }
}
