//! The observations of all other members, together with the membership that gives them their roles.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use squorum_meta::ClusterMembership;
use squorum_types::{GroupId, NodeId, TimeLimits};
use tokio::time::Instant;

use super::observation::Observation;
use super::pace::{POLL_INTERVAL, Pace, ROUND, paces};
use super::progress::{Frontier, Frontiers};
use super::{ObservedMember, majority};
use crate::fitness::Fitness;
use crate::report::{GroupReport, NodeReport};

#[derive(Debug, Default)]
pub(super) struct MemberTable {
    pub(super) membership: Arc<ClusterMembership>,
    pub(super) others: BTreeMap<NodeId, Observation>,
    /// The voters of the metadata group, which define the cluster's majority.
    pub(super) voters: BTreeSet<NodeId>,
    /// The pace of each member that is not polled constantly.
    pub(super) paces: BTreeMap<NodeId, Pace>,
    pub(super) limits: TimeLimits,
    /// The fitness of this node.
    pub(super) fitness: Option<Fitness>,
    pub(super) frontiers: Frontiers,
}

impl MemberTable {
    pub(super) fn set_membership(&mut self, own: NodeId, membership: &ClusterMembership) {
        self.others
            .retain(|node, _| membership.member(*node).is_some());
        for member in membership.members.iter().filter(|it| it.node != own) {
            let new = self.others.entry(member.node);
            new.or_insert_with(|| Observation::new(self.limits.liveness()));
        }
        self.voters = membership.voters(GroupId::META);
        self.paces = paces(own, membership);
        // Polling less often must not shorten the stall that a member can survive.
        let timeout = match self.paces.is_empty() {
            true => self.limits.liveness(),
            false => self.limits.liveness() + (ROUND - POLL_INTERVAL),
        };
        self.others
            .values_mut()
            .for_each(|other| other.timeout = timeout);
        self.membership = Arc::new(membership.clone());
    }

    pub(super) fn pace(&self, node: NodeId) -> Pace {
        let other = self.others.get(&node);
        let is_calm = |pace: &Pace| {
            other.is_some_and(|it| {
                (it.is_responding || pace.is_relayed()) && !it.needs_attention(Instant::now())
            })
        };
        let pace = self.paces.get(&node).copied().filter(is_calm);
        pace.unwrap_or(Pace::Constant)
    }

    pub(super) fn other_voters(&self) -> impl Iterator<Item = &Observation> {
        self.voters.iter().filter_map(|node| self.others.get(node))
    }

    /// Returns the number of other voters that form a majority together with `own`.
    pub(super) fn voters_needed(&self, own: NodeId) -> usize {
        majority(self.voters.len()) - usize::from(self.voters.contains(&own))
    }

    pub(super) fn live_reports(&self, now: Instant) -> impl Iterator<Item = &Arc<NodeReport>> {
        let alive = self.others.values().filter(move |it| it.is_alive(now));
        alive.filter_map(|it| it.report.as_ref())
    }

    pub(super) fn record_progress(&mut self, own: &[GroupReport]) {
        let now = Instant::now();
        let others = self.live_reports(now).flat_map(|it| &it.groups);
        let frontier = Frontier::of(others.chain(own));
        // A report is compared with a frontier that is older than the report itself, and in a large
        // cluster a report can be several seconds old.
        let kept = 3 * self.limits.tolerance();
        self.frontiers.push(frontier, now, kept);
    }

    pub(super) fn observed(&self, node: NodeId, now: Instant) -> Option<ObservedMember> {
        let other = self.others.get(&node)?;
        let frontier = |at| self.frontiers.before(at, self.limits.tolerance());
        Some(other.observed(node, other.last_seen_at.and_then(frontier), now))
    }

    pub(super) fn members_to_watch(&self, own: NodeId) -> Vec<NodeId> {
        if self.paces.is_empty() || !self.voters.contains(&own) {
            return Vec::new();
        }
        let watched = self.others.iter().filter(|(_, it)| it.must_be_watched());
        watched.map(|(node, _)| *node).collect()
    }

    /// Takes over the voters' opinion of the members that this node does not poll directly. This
    /// must be called after `reporter` has sent a report.
    pub(super) fn update_relays(&mut self, reporter: NodeId) {
        if self.paces.is_empty() || !self.voters.contains(&reporter) {
            return;
        }
        let voters = self.other_voters();
        let reports = voters.filter_map(|voter| voter.last_seen_at.zip(voter.report.clone()));
        let reports: Vec<_> = reports.collect();
        for (node, other) in &mut self.others {
            let is_relayed = self.paces.get(node).is_some_and(|pace| pace.is_relayed());
            let reaching = reports
                .iter()
                .filter(|(_, report)| is_relayed && report.reachable_members.contains(node));
            other.relayed_at = reaching.clone().map(|(at, _)| *at).max();
            let mut recent = reaching.filter(|(at, _)| at.elapsed() < other.timeout);
            other.is_watched = recent.any(|(_, it)| it.members_to_watch.contains(node));
        }
    }
}
