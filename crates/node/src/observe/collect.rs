//! Collects an [`Observation`] from the components of a node.

use squorum_consensus::RaftGroup;
use squorum_store::Store;
use squorum_types::QueueId;

use super::observation::{
    EncryptionObservation, GroupObservation, LogObservation, MemberCounts, MessageTotals,
    Observation, ReplicaLag,
};
use crate::disk_budget::Budget;
use crate::monitor::replica_reports::backlog;
use crate::node::{Inner, Node};
use crate::shards::{Replica, Shards};

impl Node {
    /// Returns a snapshot of this node's metrics.
    ///
    /// The cost is proportional to the number of non-empty partitions, because each one is visited.
    pub fn observe(&self) -> Observation {
        let inner = &self.inner;
        let gateway = &inner.gateway;
        let meta = inner.group(&gateway.groups.meta.group);
        let shards = gateway
            .groups
            .shards
            .replicas()
            .into_iter()
            .map(|shard| inner.group(&shard.group));
        Observation {
            node: inner.members.node_id(),
            name: inner.members.reporter.name.clone(),
            feature_level: *gateway.groups.meta.feature_level.borrow(),
            members: inner.count_members(),
            groups: [meta].into_iter().chain(shards).collect(),
            log: inner.log(),
            snapshots: inner.transport.snapshots(),
            checkpoints: gateway.activity.metrics.checkpoints.read(),
            commands: gateway.activity.metrics.commands(),
            admission: gateway.activity.metrics.admission(),
            messages: message_totals(&gateway.groups.shards),
            discards: *gateway.activity.metrics.discards.lock(),
            encryption: self.observe_encryption(),
            queues: inner.queues_by_name(),
            push: gateway.observe_push(),
        }
    }

    fn observe_encryption(&self) -> EncryptionObservation {
        let report = self.gateway().encryptor.encryption_report();
        let unreadable = report.unreadable.into_iter();
        EncryptionObservation {
            is_pending: report.is_configured && self.encryption().is_none(),
            is_kms_failing: !report.kms_failure.is_empty(),
            unreadable: unreadable.map(|it| (it.queue_arn, it.count)).collect(),
        }
    }
}

impl Inner {
    fn count_members(&self) -> MemberCounts {
        let alive = self.members.view.watch_alive();
        let active = self.members.membership.get().active_set();
        let alive = alive.borrow().intersection(&active).count();
        MemberCounts {
            all: active.len(),
            alive,
            cut_off: self.members.view.is_cut_off(),
        }
    }

    fn group(&self, group: &RaftGroup) -> GroupObservation {
        let leadership = group.leadership();
        GroupObservation {
            name: group.id().to_string(),
            has_leader: leadership.leader.is_some(),
            is_leader: leadership.leader == Some(group.node()),
            term: leadership.term,
            applied_index: group.applied_index().unwrap_or(0),
            last_log_index: group.last_log_index().unwrap_or(0),
            leader_changes: self.gateway.activity.metrics.leader_changes(group.id()),
            replicas: replicas(group),
        }
    }

    fn log(&self) -> LogObservation {
        let health = self.log.health();
        let space = self.log.space();
        let budget = space.map(|space| Budget::new(space, self.gateway.groups.store.disk_needs()));
        LogObservation {
            space,
            usable_bytes: budget.map_or(0, |budget| budget.usable_bytes),
            is_standby: self.gateway.disks.standby.is_on(),
            disk_bytes: health.retained_bytes,
            segments: health.segments,
            written_bytes: health.written_bytes,
            records: health.records,
            syncs: health.flushes,
            queued_bytes: health.queued_bytes as u64,
            tail_bytes: health.tail_bytes as u64,
            sync_in_progress: health.sync_in_progress.unwrap_or_default(),
            sync_times: self.log.sync_times(),
        }
    }
}

fn message_totals(shards: &Shards) -> MessageTotals {
    let led = shards.replicas().into_iter().filter(|shard| leads(shard));
    let mut totals = MessageTotals::default();
    for shard in led {
        let readiness = shard.readiness.totals();
        totals.in_transfer += *shard.transfers.borrow();
        let all_queues = backlog(QueueId(0), &readiness, shard.log_clock.now());
        totals.queued.add(&all_queues);
        totals.partitions += readiness.partitions;
        totals.noisy_tenants += readiness.noisy_tenants;
    }
    totals
}

pub(super) fn leads(shard: &Replica) -> bool {
    shard.group.leadership().leader == Some(shard.group.node())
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
