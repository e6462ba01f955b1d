//! Adds, drains, replaces and loses nodes.
//!
//! Only one node is permanently lost at a time, because no group of three survives the loss of two.

use futures::future::try_join_all;
use squorum_meta::ReplicationFactor;
use squorum_types::NodeId;

use super::admin::AdminRequest;
use super::control::{Counted, Order};
use super::operator::{Operator, Step};
use super::plan::MemberChange;
use crate::machine::CrashKind;
use crate::world::Fault;

/// Number of machines that never leave the cluster, so that new nodes can always reach a seed.
const PERMANENT_SEEDS: usize = 2;
const PAUSE_MS_MAX: u64 = 1_500;

impl Operator {
    /// Grows the cluster to its full size, and then makes the planned changes.
    pub(super) async fn change_members(&mut self) -> Step {
        let layout = self.shared.plan.layout;
        if let Some(factor) = self.plan.later_factor {
            self.set_replication_factor(factor).await?;
        }
        let joins =
            (layout.bootstrap_nodes..layout.machines).map(|machine| self.fork().join(machine));
        try_join_all(Vec::from_iter(joins)).await?;
        for change in self.plan.changes.clone() {
            self.pause(PAUSE_MS_MAX).await;
            let first = match change {
                MemberChange::Replace => 0,
                _ => PERMANENT_SEEDS,
            };
            let machines = self.shared.gateways.all().into_iter();
            let Some(machine) = self.any(machines.filter(|machine| *machine >= first)) else {
                continue;
            };
            let node = self.node_id(machine);
            self.record(format_args!("{change:?} {node} on machine {machine}"));
            self.shared.gateways.remove(machine);
            match change {
                MemberChange::Drain => self.drain(machine, node).await?,
                MemberChange::Replace => self.replace(machine, node).await?,
                MemberChange::Die { is_removed } => self.lose(machine, node, is_removed).await?,
            }
        }
        Ok(())
    }

    /// Upgrades the running cluster if necessary, and sets its replication factor.
    async fn set_replication_factor(&mut self, factor: ReplicationFactor) -> Step {
        self.pause(self.shared.plan.fault_phase_ms / 3).await;
        for node in self.shared.versions.older() {
            self.restart(node);
            self.pause(PAUSE_MS_MAX / 3).await;
        }
        let is_upgraded = || {
            // Until all nodes run the new version, any restart may roll a node back.
            self.shared
                .versions
                .older()
                .into_iter()
                .for_each(|node| self.restart(node));
            (!self.shared.versions.is_upgrading()).then_some(())
        };
        self.wait("the cluster is upgraded", is_upgraded).await?;
        self.insist(|_| AdminRequest::SetReplicationFactor(factor))
            .await?;
        self.control.count(Counted::LateReplicationFactor);
        Ok(())
    }

    pub(super) fn restart(&self, node: usize) {
        self.control.order(Order::Inject(Fault::Restart {
            node,
            crash_kind: CrashKind::Kill,
            down_ms: 0,
        }));
    }

    async fn join(mut self, machine: usize) -> Step {
        self.pause(PAUSE_MS_MAX).await;
        self.control.order(Order::PowerOn(machine));
        let node = self.node_id(machine);
        self.insist(|_| AdminRequest::Add(node)).await?;
        self.control.count(Counted::Join);
        self.use_once_active(machine).await
    }

    async fn use_once_active(&self, machine: usize) -> Step {
        let node = self.node_id(machine);
        let is_active = || self.control.membership().active().find(|it| *it == node);
        self.wait(format!("{node} is active"), is_active).await?;
        self.shared.gateways.add(machine);
        Ok(())
    }

    async fn drain(&mut self, machine: usize, node: NodeId) -> Step {
        self.insist(|_| AdminRequest::Drain(node)).await?;
        self.wait_until_removed(node).await?;
        (self.control).order(Order::PowerOff(machine, CrashKind::Kill));
        self.control.count(Counted::Drain);
        Ok(())
    }

    async fn replace(&mut self, machine: usize, node: NodeId) -> Step {
        self.control.set_degraded(true);
        (self.control).order(Order::PowerOff(machine, CrashKind::Kill));
        self.control.order(Order::EraseDisk(machine));
        self.pause(PAUSE_MS_MAX).await;
        self.control.order(Order::PowerOn(machine));
        self.wait_until_removed(node).await?;
        self.control.set_degraded(false);
        self.use_once_active(machine).await
    }

    async fn lose(&mut self, machine: usize, node: NodeId, is_removed: bool) -> Step {
        self.control.set_degraded(true);
        (self.control).order(Order::PowerOff(machine, CrashKind::PowerCut));
        if is_removed {
            self.insist(|_| AdminRequest::Remove(node)).await?;
            self.wait_until_removed(node).await?;
        }
        let is_replaced = || {
            let membership = self.control.membership();
            (!membership.placement.is_holder(node)).then_some(())
        };
        self.wait(format!("{node} holds nothing"), is_replaced)
            .await?;
        self.control.set_degraded(false);
        self.control.count(Counted::DeadNode);
        Ok(())
    }

    async fn wait_until_removed(&self, node: NodeId) -> Step {
        let is_removed = || self.control.membership().is_removed(node).then_some(());
        self.wait(format!("{node} is removed"), is_removed).await
    }
}
