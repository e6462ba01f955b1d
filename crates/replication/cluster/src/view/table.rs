//! The observations of all other members, together with the membership that gives them their roles.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use squorum_meta::ClusterMembership;
use squorum_types::{GroupId, NodeId};
use tokio::time::Instant;

use super::LIVENESS_TIMEOUT;
use super::observation::Observation;
use super::pace::{POLL_INTERVAL, Pace, ROUND, paces};

#[derive(Debug, Default)]
pub(super) struct MemberTable {
    pub(super) membership: Arc<ClusterMembership>,
    pub(super) others: BTreeMap<NodeId, Observation>,
    /// The voters of the metadata group, which define the cluster's majority.
    pub(super) voters: BTreeSet<NodeId>,
    /// The pace of each member that is not polled constantly.
    pub(super) paces: BTreeMap<NodeId, Pace>,
}

impl MemberTable {
    pub(super) fn set_membership(&mut self, own: NodeId, membership: &ClusterMembership) {
        self.others
            .retain(|node, _| membership.member(*node).is_some());
        for member in membership.members.iter().filter(|it| it.node != own) {
            let new = self.others.entry(member.node);
            new.or_insert_with(Observation::new);
        }
        self.voters = membership.voters(GroupId::META);
        self.paces = paces(own, membership);
        // Polling less often must not shorten the stall that a member can survive.
        let timeout = match self.paces.is_empty() {
            true => LIVENESS_TIMEOUT,
            false => LIVENESS_TIMEOUT + (ROUND - POLL_INTERVAL),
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

    pub(super) fn low_on_space(&self, own: NodeId) -> Vec<NodeId> {
        if self.paces.is_empty() || !self.voters.contains(&own) {
            return Vec::new();
        }
        let low = self.others.iter().filter(|(_, it)| it.is_low_on_space());
        low.map(|(node, _)| *node).collect()
    }

    /// Takes over the voters' opinion of the members that this node does not poll directly. This
    /// must be called after `reporter` has sent a report.
    pub(super) fn update_relays(&mut self, reporter: NodeId) {
        if self.paces.is_empty() || !self.voters.contains(&reporter) {
            return;
        }
        let voters = self.voters.iter().filter_map(|node| self.others.get(node));
        let reports = voters.filter_map(|voter| voter.last_seen_at.zip(voter.report.clone()));
        let reports: Vec<_> = reports.collect();
        for (node, other) in &mut self.others {
            let is_relayed = self.paces.get(node).is_some_and(|pace| pace.is_relayed());
            let reaching = reports
                .iter()
                .filter(|(_, report)| is_relayed && report.reachable_members.contains(node));
            other.relayed_at = reaching.clone().map(|(at, _)| *at).max();
            let mut recent = reaching.filter(|(at, _)| at.elapsed() < other.timeout);
            other.is_reported_low_on_space =
                recent.any(|(_, it)| it.members_low_on_space.contains(node));
        }
    }
}
