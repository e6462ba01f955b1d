//! Asks the other members of a cluster whether they serve without this node, which cannot open what it has
//! on disk. What their answers mean is decided in [`decide`].
//!
//! It finds them by its seeds alone, as it will have to without its data. It answers nobody meanwhile, so
//! nobody takes it for alive.

mod decide;

use std::fmt;
use std::sync::Arc;

use futures::future::join_all;
use squorum_meta::Member;
use squorum_peer::{Dialer, Peers};
use squorum_proto::cluster as proto;
use squorum_types::{FEATURE_LEVEL, NodeId};

use self::decide::{MemberReply, newest, serve_without};
use super::bootstrap::introduction_of;
use super::gossip::{GossipError, report_of};
use super::{ClusterRecord, Seeds, Stage};

/// The members of a node's cluster but for the node itself, which does not run.
pub struct OtherMembers {
    peers: Peers,
    seeds: Seeds,
    /// The address of the node that does not run.
    address: String,
}

impl OtherMembers {
    /// Must be called within the runtime that shall carry the connections. `node` is reached at `address`
    /// when it runs.
    pub fn new(
        node: NodeId,
        address: String,
        seeds: &[String],
        dialer: Arc<dyn Dialer>,
    ) -> OtherMembers {
        OtherMembers {
            peers: Peers::new(node, FEATURE_LEVEL, dialer),
            seeds: Seeds::new(seeds),
            address,
        }
    }

    /// Asks them once. An error says why the node is needed, or why nobody knows.
    pub async fn serve_without_it(&self) -> Result<(), String> {
        let record = self.record().await?;
        self.peers.set_cluster(record.cluster_id.0);
        let node = self.peers.node();
        let others = record.members.iter().filter(|member| member.node != node);
        let asked = others.map(async |member| (member.clone(), self.ask(member).await));
        serve_without(node, &record, &join_all(asked).await)
    }

    /// The cluster's record, as its seeds know it.
    async fn record(&self) -> Result<ClusterRecord, String> {
        let seeds = self.seeds.addresses().iter();
        let others = seeds.filter(|seed| **seed != self.address);
        let asked = others.map(async |seed| (seed, introduction_of(&self.peers, seed).await));
        let (mut records, mut reasons) = (Vec::new(), Vec::new());
        for (seed, answer) in join_all(asked).await {
            let introduction = match answer {
                Ok(introduction) => introduction,
                Err(error) => {
                    reasons.push(format!("{seed} does not answer: {error}"));
                    continue;
                }
            };
            let address = introduction.address.unwrap_or_else(|| seed.clone());
            self.peers.set_address(introduction.node, address);
            let record = introduction.record;
            match record.filter(|record| record.stage >= Stage::Bootstrapped) {
                Some(record) => records.push(record),
                None => reasons.push(format!("{seed} is in no cluster")),
            }
        }
        newest(self.peers.node(), records).ok_or_else(|| reasons.join("; "))
    }

    async fn ask(&self, member: &Member) -> MemberReply {
        let (node, own) = (member.node, self.peers.node());
        // A seed knows better where it is.
        if self.peers.address(node).is_none() {
            self.peers.set_address(node, member.address.clone());
        }
        let report = proto::NodeReport {
            node: own.0,
            address: self.address.clone(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            ..proto::NodeReport::default()
        };
        match report_of(&self.peers, node, report).await {
            Ok(report) => MemberReply::Report(Box::new(report)),
            Err(GossipError::Call(error)) if error.says_removed(own) => MemberReply::Removed,
            Err(error) => MemberReply::Nothing(error.to_string()),
        }
    }
}

impl fmt::Debug for OtherMembers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OtherMembers")
            .field("node", &self.peers.node())
            .finish_non_exhaustive()
    }
}
