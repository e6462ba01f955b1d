//! Decides whether a node is ready.
//!
//! Readiness follows the progress of real work. Latency alone never fails it, because overload would
//! then take every node out of the load balancer.

use squorum_cluster::exceeded_round_trip;
use squorum_consensus::RaftGroup;
use squorum_meta::MemberState;
use squorum_node::restore_fence::RestoreFence;
use squorum_store::Store;
use squorum_types::GroupId;

use crate::node::Node;
use crate::workers::SYNC_SLOW;

/// Indicates whether a node is ready to serve requests. If it is not, `reason` explains why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Health {
    pub ready: bool,
    pub reason: Option<String>,
    /// Whether the only problem is that a Raft group has no usable leader.
    pub lacks_leader: bool,
}

impl Health {
    const READY: Health = Health {
        ready: true,
        reason: None,
        lacks_leader: false,
    };

    pub fn not_ready(reason: String) -> Health {
        Health {
            ready: false,
            reason: Some(reason),
            lacks_leader: false,
        }
    }

    fn no_leader(reason: String) -> Health {
        Health {
            lacks_leader: true,
            ..Health::not_ready(reason)
        }
    }
}

impl Node {
    /// Describes a failed TLS handshake that keeps this node from reaching another one.
    fn handshake_problem(&self) -> Option<String> {
        let mut failures = self.peer_tls.as_ref()?.failed_handshakes().into_iter();
        let (address, failure) = failures.find(|(_, failure)| !failure.fell_back)?;
        Some(format!("cannot connect to {address}: {}", failure.reason))
    }

    /// Returns whether the node is ready to serve reads and writes and, if it is not, the reason.
    pub fn health(&self) -> Health {
        let (members, log) = (&self.members, self.log.health());
        if let Some(error) = log.failure {
            return Health::not_ready(error.to_string());
        }
        if log.sync_in_progress.is_some_and(|time| time > SYNC_SLOW) {
            return Health::not_ready("the disk is not responding".to_owned());
        }
        if log.out_of_space_for.is_some_and(|time| time > SYNC_SLOW) {
            return Health::not_ready(
                "the disk is full and the write-ahead log is waiting for space".to_owned(),
            );
        }
        // The node remains ready if the state store runs out of disk space, because changes that
        // cannot be flushed are kept in memory. Load balancers must keep sending consumers to this
        // node in that situation.
        let failure = self.store.failure();
        if let Some(error) = failure.filter(|it| !it.is_no_space()) {
            return Health::not_ready(format!("could not write to the state store: {error}"));
        }
        if self.gateway.is_draining() {
            return Health::not_ready("the node is shutting down".to_owned());
        }
        let membership = members.membership.get();
        let own = membership.member(members.node_id());
        if own.is_some_and(|member| member.state == MemberState::Leaving) {
            return Health::not_ready("the node is leaving the cluster".to_owned());
        }
        if let Some(conflict) = members.seeds.conflict() {
            return Health::not_ready(conflict);
        }
        if members.view.is_cut_off() {
            let rejection = members.incarnations.admissions.rejection();
            let reason = rejection
                .or_else(|| self.handshake_problem())
                .unwrap_or_else(|| "this node cannot reach a majority of the cluster".to_owned());
            return Health::not_ready(reason);
        }
        if self.meta.fence.is_closed() {
            return Health::not_ready(RestoreFence::REASON.to_owned());
        }
        if let Some(reason) = self.encryptor.master_key_problem() {
            return Health::not_ready(reason);
        }
        let mut health = self.leader_health();
        // This reason is all that a caller learns while its access key cannot be verified.
        let distance = members.view.fitness().map(|it| it.distance);
        if let Some(reason) = &mut health.reason
            && let Some(cause) =
                distance.and_then(|it| exceeded_round_trip(it, members.view.limits()))
        {
            *reason = format!("{reason}; {cause}");
        }
        health
    }

    fn leader_health(&self) -> Health {
        if let Some(problem) = self.leader_problem(&self.meta.group) {
            return Health::no_leader(format!("the metadata group {problem}"));
        }
        // If a shard without a leader affects only its own partitions, sending clients to another
        // node would not help them.
        if self.membership.get().is_fully_replicated() {
            let open = self.shards.iter().filter(|shard| shard.is_open());
            for shard in open.filter_map(|shard| shard.current_replica()) {
                if let Some(problem) = self.leader_problem(&shard.group) {
                    return Health::no_leader(format!("{} {problem}", shard.group.id()));
                }
            }
        }
        if let Some(group) = self.unconverted_shard() {
            return Health::no_leader(format!(
                "{group} has not reached the cluster's feature level; data of release 0.1.0 needs \
                 every member, so start the members that are down, or replace or remove them"
            ));
        }
        if let Some(reason) = self.unreachable_leader() {
            return Health::no_leader(reason);
        }
        self.service_problem()
            .map_or(Health::READY, Health::not_ready)
    }

    /// Describes why `group` cannot serve requests. If this node is the leader, it only counts once
    /// it is ready to serve them.
    fn leader_problem(&self, group: &RaftGroup) -> Option<&'static str> {
        let (leadership, view) = (group.leadership(), &self.view);
        let is_stalled = match leadership.leader {
            // After a restart, a replica remembers its last leader, which may no longer be running.
            Some(leader) if view.last_seen(leader).is_none() => return Some("has no leader"),
            Some(leader) if leader != group.node() => {
                let report = view.report(leader).filter(|_| view.is_alive(leader));
                let replica = report.as_ref().and_then(|it| it.group(group.id()));
                replica.is_some_and(|it| it.is_stalled && it.term == leadership.term)
            }
            Some(_) if leadership.ready_to_serve => group.is_stalled(),
            Some(_) | None => return Some("has no leader"),
        };
        is_stalled.then_some("is stalled")
    }

    /// Describes a group whose leader is behind a cut link, and has not handed over.
    fn unreachable_leader(&self) -> Option<String> {
        let cut = self.view.fitness()?.cut_members;
        let meta = (GroupId::META, self.meta.group.leadership().leader);
        let shards = self
            .shards
            .iter()
            .map(|shard| (shard.group_id(), shard.leadership().leader));
        let mut leaders = std::iter::once(meta).chain(shards);
        let (group, _) = leaders.find(|(_, leader)| leader.is_some_and(|it| cut.contains(&it)))?;
        // Without a replica or requests, this node would never learn of a new leader.
        self.shards.iter().for_each(|shard| shard.search_leader());
        Some(format!("this node cannot reach the leader of {group}"))
    }

    /// Describes why requests fail on this node although the cluster may be serving others.
    pub fn service_problem(&self) -> Option<String> {
        if self.records.outdated_for() >= self.view.limits().stall() {
            return Some("this node's copy of the cluster metadata is out of date".to_owned());
        }
        let mut shards = self.shards.iter();
        let group = shards.find(|shard| shard.is_unanswered())?.group_id();
        Some(format!(
            "the leader of {group} does not respond to this node's requests"
        ))
    }
}
