//! What a node knows of its cluster's members, in one handle.

use squorum_types::NodeId;

use crate::status::is_stable;
use crate::{
    ClusterRecord, ClusterStatus, ClusterView, FeatureLevels, Incarnations, Introducer,
    JoiningNode, MembershipWatch, ObservedMember, Reporter, SeedWatch, StatusInput, cluster_status,
};

/// Cheap to clone, but for the addresses.
#[derive(Clone, Debug)]
pub struct Members {
    pub record: ClusterRecord,
    pub membership: MembershipWatch,
    pub seeds: SeedWatch,
    pub introducer: Introducer,
    pub starts: Incarnations,
    pub peers: squorum_peer::Peers,
    pub view: ClusterView,
    pub reporter: Reporter,
}

impl Members {
    /// This node.
    pub fn own(&self) -> NodeId {
        self.view.node()
    }

    /// All members as this node sees them now, itself among them.
    pub fn observed(&self) -> Vec<ObservedMember> {
        self.view.observed(self.reporter.report())
    }

    /// Nodes that wait to be taken in.
    pub fn waiting(&self) -> Vec<JoiningNode> {
        let membership = self.membership.get();
        let waiting = self.introducer.joining_nodes().waiting().into_iter();
        // A node that was taken in a moment ago is still among those that asked.
        let is_new = |node| membership.member(node).is_none() && !membership.is_removed(node);
        waiting
            .filter(|joining_node| is_new(joining_node.node))
            .collect()
    }

    /// How the cluster is, as this node sees it.
    pub fn status(&self, feature_levels: FeatureLevels) -> ClusterStatus {
        self.evaluate(feature_levels, cluster_status)
    }

    /// Whether the cluster is healthy, apart from warnings about its size and seeds.
    pub fn is_stable(&self, feature_levels: FeatureLevels) -> bool {
        self.evaluate(feature_levels, is_stable)
    }

    fn evaluate<T>(&self, feature_levels: FeatureLevels, function: fn(&StatusInput<'_>) -> T) -> T {
        let membership = self.membership.get();
        let nodes = membership.members.iter().map(|member| member.node);
        let others = nodes.filter_map(|node| Some((node, self.peers.address(node)?)));
        // The record has the address of the first start.
        let own = self.reporter.address.clone();
        let addresses = others.chain(own.map(|address| (self.own(), address)));
        function(&StatusInput {
            record: &self.record,
            membership: &membership,
            waiting: &self.waiting(),
            this_node: self.own(),
            other_seeds: &self.seeds.seeds(),
            members: &self.observed(),
            addresses: &addresses.collect(),
            feature_levels,
        })
    }
}
