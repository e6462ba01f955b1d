//! Combines everything that a node knows about the members of its cluster into one handle.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use squorum_types::NodeId;

use crate::status::{is_stable, placement_status};
use crate::{
    ClusterRecord, ClusterStatus, ClusterView, FeatureLevels, Incarnations, Introducer,
    JoiningNode, MembershipWatch, NodeNames, NodeReport, ObservedMember, PlacementStatus, Reporter,
    SeedWatch, StatusInput, cluster_status,
};

/// This node's view of the cluster's members. Cloning is cheap, except that the addresses are
/// copied.
#[derive(Clone, Debug)]
pub struct ClusterPeers {
    pub record: ClusterRecord,
    pub membership: MembershipWatch,
    pub seeds: SeedWatch,
    pub introducer: Introducer,
    pub incarnations: Incarnations,
    pub peers: squorum_peer::Peers,
    pub view: ClusterView,
    pub reporter: Reporter,
}

impl ClusterPeers {
    /// Returns the ID of this node.
    pub fn node_id(&self) -> NodeId {
        self.view.node()
    }

    /// Returns the current state of every member, including this node.
    pub fn observed(&self) -> Vec<ObservedMember> {
        self.view.observed(self.reporter.report())
    }

    /// Returns the boot counter of the member's latest process that this node has admitted.
    pub fn boot_count(&self, node: NodeId) -> Option<u64> {
        let incarnation = match node == self.node_id() {
            true => self.peers.incarnation(),
            false => self.peers.admitted(node),
        };
        incarnation.map(|it| it.boot_count)
    }

    /// Returns the reports with which `nodes` respond to a new poll, including this node's own.
    pub async fn new_reports(&self, nodes: &BTreeSet<NodeId>) -> BTreeMap<NodeId, Arc<NodeReport>> {
        let mut reports = self.view.new_reports(nodes).await;
        reports.insert(self.node_id(), Arc::new(self.reporter.report()));
        reports
    }

    /// Returns the names of the members, for use in findings.
    pub fn names(&self) -> NodeNames {
        NodeNames::new(&self.observed(), &self.membership.get())
    }

    /// Returns the nodes that are waiting to be added to the cluster.
    pub fn waiting(&self) -> Vec<JoiningNode> {
        let membership = self.membership.get();
        let waiting = self.introducer.joining_nodes().waiting().into_iter();
        // A node's join request takes a few seconds to expire after the node has been admitted, so
        // filter out nodes that were already admitted.
        let is_new = |node| membership.member(node).is_none() && !membership.is_removed(node);
        waiting
            .filter(|joining_node| is_new(joining_node.node))
            .collect()
    }

    /// Returns the status of the cluster as seen by this node.
    pub fn status(&self, feature_levels: FeatureLevels) -> ClusterStatus {
        self.evaluate(feature_levels, cluster_status)
    }

    /// Returns a summary of the placement.
    pub fn placement_status(&self) -> PlacementStatus {
        placement_status(&self.membership.get(), &self.observed())
    }

    /// Returns `true` if the cluster is healthy, ignoring warnings about its size and seeds.
    pub fn is_stable(&self, feature_levels: FeatureLevels) -> bool {
        self.evaluate(feature_levels, is_stable)
    }

    fn evaluate<T>(&self, feature_levels: FeatureLevels, function: fn(&StatusInput<'_>) -> T) -> T {
        let membership = self.membership.get();
        let nodes = membership.members.iter().map(|member| member.node);
        let others = nodes.filter_map(|node| Some((node, self.peers.address(node)?)));
        // Use this node's current address if we have it. The cluster record only has the address
        // that the node had when it first started.
        let own = self.reporter.address.clone();
        let addresses = others.chain(own.map(|address| (self.node_id(), address)));
        let members = self.observed();
        function(&StatusInput {
            record: &self.record,
            membership: &membership,
            waiting: &self.waiting(),
            this_node: self.node_id(),
            other_seeds: &self.seeds.seeds(),
            members: &members,
            names: &NodeNames::new(&members, &membership),
            addresses: &addresses.collect(),
            feature_levels,
        })
    }
}
