//! Collects an [`Observation`] from the components of a node.

use squorum_consensus::RaftGroup;
use squorum_node::disk_budget::Budget;
use squorum_node::operations::replica_reads::reports::backlog;
use squorum_node::shards::Replica;
use squorum_store::Store;
use squorum_types::QueueId;

use super::Observer;
use super::observation::{
    EncryptionObservation, GroupObservation, LogObservation, MemberCounts, MessageTotals,
    Observation, ReplicaLag,
};

impl Observer {
    /// Returns a snapshot of this node's metrics.
    ///
    /// The cost is proportional to the number of non-empty partitions, because each one is visited.
    pub fn observe(&self) -> Observation {
        let node = &self.node;
        let meta = self.group(&node.meta.group);
        let shards = node
            .shards
            .replicas()
            .into_iter()
            .map(|shard| self.group(&shard.group));
        let (membership, delays) = (self.node.membership.get(), node.shards.delays());
        let others = membership
            .active()
            .filter(|it| *it != self.node.members.node_id());
        let discards = *node.metrics.discards.lock();
        Observation {
            node: self.node.members.node_id(),
            name: self.node.members.reporter.name.clone(),
            feature_level: node.meta.level(),
            members: self.count_members(),
            fitness: self.node.view.fitness().unwrap_or_default(),
            max_round_trip: node.gateway().time_limits().max_round_trip(),
            wires: others.map(|it| (it, delays.wire(it))).collect(),
            pacing: node.shards.pacing(),
            groups: [meta].into_iter().chain(shards).collect(),
            log: self.log(),
            snapshots: self.node.transport().snapshots(),
            checkpoints: node.metrics.checkpoints.read(),
            commands: node.metrics.commands(),
            admission: node.metrics.admission(),
            messages: self.message_totals(),
            discards,
            encryption: self.observe_encryption(),
            scrub: node.gateway().scrub_report(0),
            queues: self.queues_by_name(),
            push: self.observe_push(),
        }
    }

    fn observe_encryption(&self) -> EncryptionObservation {
        let report = self.node.encryptor.encryption_report();
        let unreadable = report.unreadable.into_iter();
        EncryptionObservation {
            is_pending: report.is_configured && self.administration.encryption().is_none(),
            is_kms_failing: !report.kms_failure.is_empty(),
            unreadable: unreadable.map(|it| (it.queue_arn, it.count)).collect(),
        }
    }
}

impl Observer {
    fn count_members(&self) -> MemberCounts {
        let alive = self.node.view.watch_alive();
        let active = self.node.membership.get().active_set();
        let alive = alive.borrow().intersection(&active).count();
        MemberCounts {
            all: active.len(),
            alive,
            cut_off: self.node.view.is_cut_off(),
        }
    }

    fn group(&self, group: &RaftGroup) -> GroupObservation {
        let leadership = group.leadership();
        GroupObservation {
            name: group.id().to_string(),
            has_leader: leadership.leader.is_some(),
            is_leader: leadership.leader == Some(group.node()),
            is_stalled: group.is_stalled(),
            term: leadership.term,
            applied_index: group.applied_index().unwrap_or(0),
            last_log_index: group.last_log_index().unwrap_or(0),
            leader_changes: self.node.metrics.leader_changes(group.id()),
            replicas: replicas(group),
        }
    }

    fn log(&self) -> LogObservation {
        let health = self.node.log.health();
        let space = self.node.log.space();
        let budget = space.map(|space| Budget::new(space, self.node.store.disk_needs()));
        LogObservation {
            space,
            usable_bytes: budget.map_or(0, |budget| budget.usable_bytes),
            is_standby: self.node.disks.standby.is_on(),
            disk_bytes: health.retained_bytes,
            segments: health.segments,
            written_bytes: health.written_bytes,
            records: health.records,
            syncs: health.flushes,
            queued_bytes: health.queued_bytes as u64,
            tail_bytes: health.tail_bytes as u64,
            sync_in_progress: health.sync_in_progress.unwrap_or_default(),
            sync_times: self.node.log.sync_times(),
        }
    }
}

impl Observer {
    fn message_totals(&self) -> MessageTotals {
        let replicas = self.node.shards.replicas().into_iter();
        let mut totals = MessageTotals::default();
        for shard in replicas.filter(|shard| self.counts_messages_of(shard)) {
            let readiness = shard.readiness.totals();
            totals.in_transfer += *shard.transfers.borrow();
            let all_queues = backlog(QueueId(0), &readiness, shard.log_clock.now());
            totals.queued.add(&all_queues);
            totals.partitions += readiness.partitions;
            totals.noisy_tenants += readiness.noisy_tenants;
        }
        totals
    }

    /// Returns `true` if this node is the one that exports the message counts of a shard. That is
    /// its leader or, while it has no majority, its first surviving replica.
    pub(super) fn counts_messages_of(&self, shard: &Replica) -> bool {
        let view = &self.node.view;
        // A node that is cut off cannot tell whether the others have elected a leader.
        if view.is_group_available(shard.group.id()) || view.is_cut_off() {
            return shard.group.leadership().leader == Some(view.node());
        }
        let membership = self.node.membership.get();
        let placed = membership.placement.group(shard.group.id());
        let first = placed.and_then(|it| it.replicas.iter().find(|node| view.is_alive(**node)));
        first == Some(&view.node())
    }
}

/// Returns the replication lag of the group's other replicas. The list is empty unless this node is
/// the leader.
fn replicas(group: &RaftGroup) -> Vec<ReplicaLag> {
    let last_log_index = group.last_log_index().unwrap_or(0);
    let others = group.replication().into_iter();
    let others = others.filter(|replica| replica.node != group.node());
    let lag = others.map(|replica| ReplicaLag {
        node: replica.node,
        entries: last_log_index.saturating_sub(replica.matched_index.unwrap_or(0)),
    });
    lag.collect()
}
