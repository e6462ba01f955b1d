//! Moves replicas and resizes queues at random, far more often than the cluster would by itself.

use std::collections::{BTreeMap, BTreeSet};

use squorum_meta::command::{GroupMove, PlacementChange, SetPartitions};
use squorum_meta::{GroupPlacement, read};
use squorum_types::service::QueueInfo;
use squorum_types::{GroupId, NodeId, QueueName, ShardId};

use super::admin::AdminRequest;
use super::control::Counted;
use super::operator::{Operator, Step};
use crate::client::front_end::arn_of;
use crate::environment::elapsed_ms;
use crate::queues::SHARDS;

const RESIZE_PAUSE_MS_MAX: u64 = 1_500;
/// Queues are not widened beyond this number of partitions, so that each partition stays busy.
const PARTITIONS_MAX: usize = 6;

impl Operator {
    pub(super) async fn move_replicas(mut self) -> Step {
        // The node that each group was last moved away from.
        let mut sources = BTreeMap::new();
        while elapsed_ms() < self.faults_until_ms {
            self.pause(self.plan.move_pause_ms_max).await;
            if let Some((counted, started)) = self.choose_move(&mut sources) {
                let change = PlacementChange::Move(vec![started]);
                if self.attempt(AdminRequest::Change(change)).await.is_ok() {
                    self.control.count(counted);
                }
            }
        }
        Ok(())
    }

    fn choose_move(
        &mut self,
        sources: &mut BTreeMap<GroupId, NodeId>,
    ) -> Option<(Counted, GroupMove)> {
        let membership = self.control.membership();
        let placement = &membership.placement;
        // The metadata group and the initial shards have the most traffic.
        let count = match self.random.once_in(3) {
            true => placement.groups.len(),
            false => usize::from(SHARDS) + 1,
        };
        let (group, now) = self.any(placement.iter().take(count))?;
        let (counted, target) = match !now.is_settled() && self.random.once_in(2) {
            true => (Counted::CancelledMove, now.replicas.clone()),
            false => self.swap_replica(group, now, sources)?,
        };
        let started = GroupMove {
            group,
            version: now.version,
            leader: self.any(&target).copied(),
            target,
        };
        Some((counted, started))
    }

    fn swap_replica(
        &mut self,
        group: GroupId,
        now: &GroupPlacement,
        sources: &mut BTreeMap<GroupId, NodeId>,
    ) -> Option<(Counted, BTreeSet<NodeId>)> {
        let others = &self.running_nodes() - &now.target;
        let leader = self.control.leader(group);
        let from = match leader.filter(|leader| now.target.contains(leader)) {
            Some(leader) if self.random.once_in(3) => leader,
            _ => *self.any(&now.target)?,
        };
        let (counted, to) = match sources.insert(group, from) {
            Some(last) if others.contains(&last) && self.random.once_in(2) => {
                (Counted::MoveBack, last)
            }
            _ => (Counted::Move, self.any(others)?),
        };
        Some((counted, &now.target ^ &BTreeSet::from([from, to])))
    }

    /// Returns the active members that the operator has not stopped or drained.
    pub(super) fn running_nodes(&self) -> BTreeSet<NodeId> {
        let machines = self.shared.gateways.all().into_iter();
        machines.map(|machine| self.node_id(machine)).collect()
    }

    pub(super) async fn resize_queues(mut self) -> Step {
        while elapsed_ms() < self.faults_until_ms {
            self.pause(RESIZE_PAUSE_MS_MAX).await;
            if let Some((counted, set)) = self.choose_size() {
                let change = PlacementChange::SetPartitions(set);
                if self.attempt(AdminRequest::Change(change)).await.is_ok() {
                    self.control.count(counted);
                }
            }
        }
        Ok(())
    }

    fn choose_size(&mut self) -> Option<(Counted, SetPartitions)> {
        let (plan, membership) = (self.shared.plan.clone(), self.control.membership());
        let queue = self.any(plan.queues.iter().filter(|it| !it.attributes.is_fifo()))?;
        let info = self.queue_info(&queue.name)?;
        let used = Vec::from_iter(info.partitions(SHARDS).map(|it| it.shard));
        let shards = membership.placement.shards();
        let unused = shards.filter(|(shard, it)| it.is_open && !used.contains(shard));
        let (counted, added, active_count): (_, Vec<ShardId>, _) =
            match info.active_partitions() > 1 && self.random.once_in(2) {
                true => (Counted::Narrowing, Vec::new(), 1),
                false => {
                    let added = self.any(unused).filter(|_| used.len() < PARTITIONS_MAX);
                    let added = Vec::from_iter(added.map(|(shard, _)| shard));
                    let active_count = (used.len() + added.len()) as u16;
                    (Counted::Widening, added, active_count)
                }
            };
        let set = SetPartitions {
            queue: info.id,
            known_count: info.partition_count,
            added,
            active_count,
        };
        Some((counted, set))
    }

    /// Reads a queue from the state store of a random node.
    pub(super) fn queue_info(&mut self, name: &QueueName) -> Option<QueueInfo> {
        let machine = self.shared.gateways.any(&mut self.random);
        let store = self.control.machines()[machine].store();
        let arn = arn_of(name);
        let record = read::find_queue(&store, &arn.account, &arn.region, name);
        Some(record.ok()??.info)
    }
}
