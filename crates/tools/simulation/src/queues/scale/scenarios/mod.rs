//! Directed scenarios, which bring about situations that random faults almost never reach. The
//! regular clients keep running during a scenario, and the planner is paused.

mod capacity;
mod replicas;

use std::collections::BTreeSet;

use squorum_meta::GroupPlacement;
use squorum_meta::command::{GroupMove, PlacementChange};
use squorum_types::GroupId;

use super::admin::AdminRequest;
use super::control::Order;
use super::operator::{Operator, Step};
use crate::world::{Fault, LinkFault};

/// The duration of a fault that lasts until the scenario heals it.
const UNTIL_HEALED_MS: u64 = 600_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scenario {
    StaleCandidate,
    ReturningReplica,
    MovedNewShard,
    RollingRestarts,
    FullDeadLetterDisk,
    DeadZone,
}

impl Scenario {
    /// Returns the scenario of a seed, which depends only on its last digit.
    pub(super) fn of(seed: u64) -> Option<Scenario> {
        match seed % 10 {
            1 => Some(Scenario::StaleCandidate),
            2 => Some(Scenario::ReturningReplica),
            3 => Some(Scenario::MovedNewShard),
            4 => Some(Scenario::RollingRestarts),
            5 => Some(Scenario::FullDeadLetterDisk),
            6 => Some(Scenario::DeadZone),
            _ => None,
        }
    }

    pub(super) fn needs_three_replicas(self) -> bool {
        !matches!(self, Scenario::RollingRestarts | Scenario::DeadZone)
    }

    pub(super) async fn run(self, operator: &mut Operator) -> Step {
        if self == Scenario::DeadZone {
            operator.wait_until_balanced().await?;
        }
        let set_paused = |it| AdminRequest::Change(PlacementChange::SetPaused(it));
        operator.insist(|_| set_paused(true)).await?;
        match self {
            Scenario::StaleCandidate => replicas::stale_candidate(operator).await?,
            Scenario::ReturningReplica => replicas::returning_replica(operator).await?,
            Scenario::MovedNewShard => replicas::moved_new_shard(operator).await?,
            Scenario::RollingRestarts => capacity::rolling_restarts(operator).await?,
            Scenario::FullDeadLetterDisk => capacity::full_dead_letter_disk(operator).await?,
            Scenario::DeadZone => capacity::dead_zone(operator).await?,
        }
        operator.control.order(Order::Heal);
        operator.insist(|_| set_paused(false)).await
    }
}

impl Operator {
    /// Returns distinct running machines in random order.
    fn choose_machines<const COUNT: usize>(&mut self) -> [usize; COUNT] {
        let mut machines = self.shared.gateways.all();
        [(); COUNT]
            .map(|()| machines.swap_remove(self.random.below(machines.len() as u64) as usize))
    }

    fn group(&self, group: GroupId) -> Option<GroupPlacement> {
        let membership = self.control.membership();
        membership.placement.group(group).cloned()
    }

    /// Starts moving a group to `machines`, the first of which is to lead it.
    async fn start_move(&mut self, group: GroupId, machines: &[usize]) -> Step {
        self.insist(|operator| {
            AdminRequest::Change(PlacementChange::Move(vec![GroupMove {
                group,
                version: operator.group(group).map_or(0, |it| it.version),
                target: machines.iter().map(|it| operator.node_id(*it)).collect(),
                leader: Some(operator.node_id(machines[0])),
            }]))
        })
        .await
    }

    /// Moves a group to `machines`, and waits until the move has finished.
    async fn move_group(&mut self, group: GroupId, machines: &[usize]) -> Step {
        self.start_move(group, machines).await?;
        let target = BTreeSet::from_iter(machines.iter().map(|it| self.node_id(*it)));
        let has_arrived = |placed: &GroupPlacement| match group {
            // With seven members or more, even a paused planner restores five voters right away.
            GroupId::META => placed.target.is_superset(&target),
            _ => placed.target == target,
        };
        let settled = || (self.group(group)).filter(|it| it.is_settled() && has_arrived(it));
        let what = format!("{group} is on machines {machines:?}");
        self.wait(what, settled).await.map(drop)
    }

    async fn wait_for_leader(&self, group: GroupId, machine: usize) -> Step {
        let leads = || (self.control.leader(group)).filter(|it| *it == self.node_id(machine));
        let what = format!("machine {machine} leads {group}");
        self.wait(what, leads).await.map(drop)
    }

    async fn wait_for_deletion(&self, group: GroupId, machine: usize) -> Step {
        let has_state = || crate::replicas::has_state(&self.control.machines()[machine], group);
        let what = format!("machine {machine} has deleted {group}");
        self.wait(what, || (!has_state()).then_some(())).await
    }

    /// Cuts the links between one machine and some others.
    fn cut(&self, from: usize, others: &[usize]) {
        for &to in others {
            self.control.order(Order::Inject(Fault::Link {
                from,
                to,
                kind: LinkFault::Cut,
                for_ms: UNTIL_HEALED_MS,
            }));
        }
    }
}
