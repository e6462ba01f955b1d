//! Checks whether the cluster can stay available without this node. A node performs this check when
//! it cannot open its own data. See [`decide`] for the rules.
//!
//! The node finds the other members through its seeds only, as it would have to with an empty data
//! directory. It serves no requests during the check, so no member considers it alive.

mod decide;

use std::fmt;
use std::sync::Arc;

use futures::future::join_all;
use squorum_meta::Member;
use squorum_peer::{Dialer, Peers};
use squorum_proto::cluster as proto;
use squorum_types::{FEATURE_LEVEL, NodeId, TimeLimits};

use self::decide::{MemberReply, check_available_without, newest};
use super::bootstrap::request_introduction;
use super::gossip::{GossipError, request_report};
use super::{ClusterRecord, Seeds, Stage};

/// A client that queries the other members of a cluster on behalf of a node that is not running.
pub struct AvailabilityProbe {
    peers: Peers,
    seeds: Seeds,
    /// The address of the node that is not running.
    address: String,
}

impl AvailabilityProbe {
    /// Creates a client for `node`, whose normal address is `address`. Must be called from the
    /// runtime that will drive the connections.
    pub fn new(
        node: NodeId,
        address: String,
        seeds: &[String],
        dialer: Arc<dyn Dialer>,
    ) -> AvailabilityProbe {
        let peers = Peers::new(node, FEATURE_LEVEL, dialer);
        peers.set_limits(TimeLimits::LONGEST);
        AvailabilityProbe {
            peers,
            seeds: Seeds::new(seeds),
            address,
        }
    }

    /// Queries each member once to determine whether the cluster is available without this node.
    /// The error explains why the node is still needed, or why that could not be determined.
    pub async fn check_available_without_node(&self) -> Result<(), String> {
        let record = self.record().await?;
        self.peers.set_cluster(record.cluster_id.0);
        let node = self.peers.node();
        let others = record.members.iter().filter(|member| member.node != node);
        let requests = others.map(async |member| (member.clone(), self.query_member(member).await));
        check_available_without(node, &record, &join_all(requests).await)
    }

    /// Fetches the newest cluster record from the seeds.
    async fn record(&self) -> Result<ClusterRecord, String> {
        let seeds = self.seeds.addresses().iter();
        let others = seeds.filter(|seed| **seed != self.address);
        let requests =
            others.map(async |seed| (seed, request_introduction(&self.peers, seed).await));
        let (mut records, mut reasons) = (Vec::new(), Vec::new());
        for (seed, reply) in join_all(requests).await {
            let introduction = match reply {
                Ok(introduction) => introduction,
                Err(error) => {
                    reasons.push(format!("{seed} is not responding: {error}"));
                    continue;
                }
            };
            let address = introduction.address.unwrap_or_else(|| seed.clone());
            self.peers.set_address(introduction.node, address);
            let record = introduction.record;
            match record.filter(|record| record.stage >= Stage::Bootstrapped) {
                Some(record) => records.push(record),
                None => reasons.push(format!("{seed} is not in a cluster")),
            }
        }
        newest(self.peers.node(), records).ok_or_else(|| reasons.join("; "))
    }

    async fn query_member(&self, member: &Member) -> MemberReply {
        let (node, own) = (member.node, self.peers.node());
        // Fall back to the address in the cluster record only if no seed gave us a more recent one.
        if self.peers.address(node).is_none() {
            self.peers.set_address(node, member.address.clone());
        }
        let report = proto::NodeReport {
            node: own.0,
            address: self.address.clone(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            ..proto::NodeReport::default()
        };
        match request_report(&self.peers, node, report).await {
            Ok(report) => MemberReply::Report(Box::new(report)),
            Err(GossipError::Call(error)) if error.reports_removal_of(own) => MemberReply::Removed,
            Err(error) => MemberReply::Failed(error.to_string()),
        }
    }
}

impl fmt::Debug for AvailabilityProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AvailabilityProbe")
            .field("node", &self.peers.node())
            .finish_non_exhaustive()
    }
}
