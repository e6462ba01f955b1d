//! Detects seeds that belong to another cluster.
//!
//! A node only joins its seeds' cluster if its data directory is empty. If the node was first
//! started without seeds, it has already formed a cluster of its own, and adding seeds later does
//! not change that. This is a problem because clients expect the node and its seeds to serve the
//! same queues.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use squorum_meta::ClusterId;
use squorum_peer::Peers;
use tokio::time::{Instant, sleep};

use crate::bootstrap::request_introduction;
use crate::{Introduction, MembershipWatch, Stage};

const INTERVAL: Duration = Duration::from_secs(1);
/// How long we continue to report that a seed belongs to another cluster after the seed has stopped
/// responding.
const OTHER_CLUSTER_EXPIRY: Duration = Duration::from_secs(30);

/// The kind of node found at a seed address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SeedState {
    /// The seed is this node, reached through an address other than its advertised one.
    ThisNode,
    /// The seed is another node in this cluster.
    Member,
    OtherCluster(ClusterId),
    /// The seed is not responding or is not in a cluster yet.
    Unknown,
}

/// A configured seed address and the kind of node that was found there. This node's own advertised
/// address is not included.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seed {
    pub address: String,
    pub state: SeedState,
}

/// Polls the seed addresses that do not belong to any known member. Cheap to clone.
#[derive(Clone, Debug)]
pub struct SeedWatch {
    peers: Peers,
    cluster: ClusterId,
    membership: MembershipWatch,
    /// The most recent state of each seed and the time at which it was observed.
    responses: Arc<Mutex<BTreeMap<String, (SeedState, Instant)>>>,
    addresses: Arc<[String]>,
}

impl SeedWatch {
    pub fn new(
        peers: Peers,
        cluster: ClusterId,
        membership: MembershipWatch,
        other_seeds: Vec<String>,
    ) -> SeedWatch {
        SeedWatch {
            peers,
            cluster,
            membership,
            responses: Arc::default(),
            addresses: other_seeds.into(),
        }
    }

    pub async fn run(self) {
        while !self.addresses.is_empty() {
            sleep(INTERVAL).await;
            self.poll().await;
        }
    }

    /// Queries each seed once for its cluster ID.
    pub async fn poll(&self) {
        let seeds = self.addresses.iter();
        let seeds = seeds.filter(|address| !self.is_member(address));
        join_all(seeds.map(|address| self.poll_seed(address))).await;
    }

    pub fn seeds(&self) -> Vec<Seed> {
        let seed = |address: &String| Seed {
            address: address.clone(),
            state: self.state(address),
        };
        self.addresses.iter().map(seed).collect()
    }

    /// Checks whether this node's seeds belong to a different cluster. If they do, returns a
    /// message that explains why the node is not ready.
    ///
    /// The check passes as long as at least one seed is in this cluster. This prevents a single
    /// outdated seed from taking a working cluster out of service.
    pub fn conflict(&self) -> Option<String> {
        let seeds = self.seeds();
        if seeds.iter().any(|seed| seed.state == SeedState::Member) {
            return None;
        }
        seeds
            .iter()
            .find_map(|Seed { address, state }| match state {
                SeedState::OtherCluster(other) => Some(format!(
                    "seed {address} belongs to another cluster ({other}); run `squorum status` \
                 for advice"
                )),
                _ => None,
            })
    }

    fn state(&self, address: &str) -> SeedState {
        if self.is_member(address) {
            return SeedState::Member;
        }
        match self.responses.lock().get(address) {
            Some((SeedState::OtherCluster(_), at)) if at.elapsed() > OTHER_CLUSTER_EXPIRY => {
                SeedState::Unknown
            }
            Some((state, _)) => *state,
            None => SeedState::Unknown,
        }
    }

    fn is_member(&self, address: &str) -> bool {
        let membership = self.membership.get();
        let mut members = membership.members.iter();
        members.any(|member| self.peers.address(member.node).as_deref() == Some(address))
    }

    async fn poll_seed(&self, address: &str) {
        let Ok(introduction) = request_introduction(&self.peers, address).await else {
            return;
        };
        let state = self.classify(&introduction);
        let response = (state, Instant::now());
        let previous = self.responses.lock().insert(address.to_owned(), response);
        if let SeedState::OtherCluster(other) = state
            && previous.is_none_or(|(previous, _)| previous != state)
        {
            let own = self.cluster;
            tracing::warn!(seed = address, %other, %own, "a seed belongs to another cluster");
        }
    }

    fn classify(&self, seed: &Introduction) -> SeedState {
        let record = seed.record.as_ref();
        match record.filter(|record| record.stage >= Stage::Bootstrapped) {
            None => SeedState::Unknown,
            Some(record) if record.cluster_id != self.cluster => {
                SeedState::OtherCluster(record.cluster_id)
            }
            Some(_) if seed.node == self.peers.node() => SeedState::ThisNode,
            Some(_) => SeedState::Member,
        }
    }
}
