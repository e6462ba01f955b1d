//! The part of the view that decides which members are suited to lead.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use squorum_meta::ClusterMembership;
use squorum_status::Standing;
use squorum_types::{GroupId, NodeId};
use tokio::time::Instant;

use super::ClusterView;
use crate::fitness::Fitness;
use crate::report::{GroupReport, NodeReport};

/// The results of the most recent polls.
pub(crate) struct PollResults {
    pub(crate) membership: Arc<ClusterMembership>,
    /// The voters of the metadata group.
    pub(crate) voters: BTreeSet<NodeId>,
    /// The reports of the other members that are alive.
    pub(crate) reports: Vec<Arc<NodeReport>>,
    /// The members that have left a poll unanswered for longer than its timeout.
    pub(crate) silent: Vec<NodeId>,
}

impl ClusterView {
    /// Returns this node's fitness, or `None` until it has been measured.
    pub fn fitness(&self) -> Option<Fitness> {
        self.inner.members.lock().fitness.clone()
    }

    /// Replaces this node's fitness, and returns its previous standing.
    pub(crate) fn set_fitness(&self, fitness: Fitness) -> Standing {
        let previous = self.inner.members.lock().fitness.replace(fitness);
        previous.map(|it| it.standing).unwrap_or_default()
    }

    /// Returns the standing of another member, or `None` if it cannot take over a leadership from
    /// this node at all.
    ///
    /// A member in standby has stopped replicating. A member that responds to this node, but can
    /// connect to neither it nor a majority, could not collect votes.
    pub fn successor_standing(&self, node: NodeId) -> Option<Standing> {
        let report = self.report(node).filter(|_| self.is_alive(node))?;
        let reached = &report.reachable_members;
        let is_connected = reached.is_empty()
            || reached.contains(&self.node())
            || report.reaches_majority(&self.inner.members.lock().voters);
        let standing = report.fitness.as_ref().map(|it| it.standing);
        (is_connected && !report.is_standby()).then(|| standing.unwrap_or_default())
    }

    /// Returns `true` if another member's replica of `group` is current.
    pub fn is_current(&self, node: NodeId, group: GroupId) -> bool {
        let members = self.inner.members.lock();
        let observed = members.observed(node, Instant::now());
        observed.is_some_and(|it| it.is_current(group))
    }

    /// Returns `false` if the member's replica of `group` is moving to another member.
    pub fn keeps_replica(&self, node: NodeId, group: GroupId) -> bool {
        let members = self.inner.members.lock();
        let target = members.membership.voter_sets(group).last();
        target.is_none_or(|voters| voters.contains(&node))
    }

    /// Returns `true` if all replicas that another member reports are current.
    pub(crate) fn has_caught_up(&self, node: NodeId) -> bool {
        let members = self.inner.members.lock();
        members
            .observed(node, Instant::now())
            .is_some_and(|member| {
                let mut groups = member.report.iter().flat_map(|it| &it.groups);
                groups.all(|it| member.is_current(it.group))
            })
    }

    /// Records how far the groups have progressed. `own` describes this node's replicas.
    pub(crate) fn record_progress(&self, own: &[GroupReport]) {
        self.inner.members.lock().record_progress(own);
    }

    /// Returns the time that the nearest majority of the metadata group's voters needs to respond to
    /// a poll. An unanswered poll counts at its age.
    pub fn round_trip_to_majority(&self) -> Duration {
        let (members, now) = (self.inner.members.lock(), Instant::now());
        let mut times = Vec::from_iter(members.other_voters().map(|it| it.round_trip(now)));
        times.sort_unstable();
        let last_needed = members.voters_needed(self.node()).checked_sub(1);
        let time = last_needed.and_then(|position| times.get(position));
        time.copied().unwrap_or_default()
    }

    pub(crate) fn poll_results(&self) -> PollResults {
        let (members, now) = (self.inner.members.lock(), Instant::now());
        let others = members.others.iter();
        let silent = others.filter(|(_, it)| it.unanswered_for(now) >= members.limits.poll());
        PollResults {
            membership: Arc::clone(&members.membership),
            voters: members.voters.clone(),
            reports: members.live_reports(now).cloned().collect(),
            silent: silent.map(|(node, _)| *node).collect(),
        }
    }

    /// Records that a request to `node` has failed, so that the member is polled without delay.
    pub fn suspect(&self, node: NodeId) {
        if let Some(other) = self.inner.members.lock().others.get_mut(&node) {
            other.is_suspected = true;
        }
    }

    /// Records that a poll is being sent to `node`.
    pub(crate) fn record_poll(&self, node: NodeId) {
        if let Some(other) = self.inner.members.lock().others.get_mut(&node) {
            other.unanswered_since.get_or_insert_with(Instant::now);
        }
    }

    /// Records that `node` has responded to a poll, even if the response turns out to be unusable.
    pub(crate) fn record_round_trip(&self, node: NodeId, round_trip: Duration) {
        if let Some(other) = self.inner.members.lock().others.get_mut(&node) {
            (other.unanswered_since, other.last_round_trip) = (None, round_trip);
            other.is_suspected = false;
        }
    }
}
