//! The state that the operator, the nodes and the simulation driver share.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_consensus::Leadership;
use squorum_meta::{ClusterMembership, read};
use squorum_types::{GroupId, NodeId};

use crate::machine::{CrashKind, Machine};
use crate::oracle::{Rule, Violation};
use crate::world::{Fault, Planned, World};

/// Number of machines whose state store is read for each look at the membership.
const MACHINES_READ: usize = 5;

/// An action on the simulated world, which only the driver can access.
#[derive(Debug)]
pub(super) enum Order {
    Plan(Vec<Planned>),
    Inject(Fault),
    Heal,
    PowerOn(usize),
    PowerOff(usize, CrashKind),
    /// Erases the disk of a machine that is powered off.
    EraseDisk(usize),
}

/// The events that the report counts.
#[derive(Clone, Copy, Debug)]
pub(super) enum Counted {
    Join,
    Drain,
    DeadNode,
    DeadZone,
    LateReplicationFactor,
    Move,
    MoveBack,
    CancelledMove,
    Widening,
    Narrowing,
    Scenario,
}

const COUNTED: [&str; 11] = [
    "joins",
    "drains",
    "dead nodes",
    "dead zones",
    "late replication factors",
    "extra moves",
    "moves back",
    "cancelled moves",
    "widenings",
    "narrowings",
    "scenarios",
];

/// Clones refer to the same state.
#[derive(Clone, Debug, Default)]
pub(super) struct Control(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    machines: Arc<[Machine]>,
    orders: Vec<Order>,
    violation: Option<Violation>,
    /// Whether a node is gone for good, but may still be listed as a replica.
    is_degraded: bool,
    membership: Arc<ClusterMembership>,
    next_read: usize,
    leaders: BTreeMap<(GroupId, u64), NodeId>,
    /// The groups of which each machine last ran a replica.
    running: BTreeMap<usize, BTreeSet<GroupId>>,
    counts: [u64; COUNTED.len()],
}

impl Control {
    pub(super) fn set_machines(&self, machines: Arc<[Machine]>) {
        self.0.lock().machines = machines;
    }

    pub(super) fn machines(&self) -> Arc<[Machine]> {
        Arc::clone(&self.0.lock().machines)
    }

    /// Asks the driver to perform an action before the next millisecond begins.
    pub(super) fn order(&self, order: Order) {
        self.0.lock().orders.push(order);
    }

    /// Ends the run with a violation.
    pub(super) fn fail(&self, violation: Violation) {
        self.0.lock().violation.get_or_insert(violation);
    }

    /// Performs the pending orders, and returns the violation that ends the run, if there is one.
    pub(super) fn execute_orders(&self, world: &mut World) -> Result<(), Violation> {
        let orders = std::mem::take(&mut self.0.lock().orders);
        for order in orders {
            match order {
                Order::Plan(faults) => world.plan(faults),
                Order::Inject(fault) => world.inject(fault),
                Order::Heal => world.heal(),
                Order::PowerOn(machine) => world.power_on(machine),
                Order::PowerOff(machine, crash_kind) => world.power_off(machine, crash_kind),
                Order::EraseDisk(machine) => world.erase_disk(machine),
            }
        }
        self.0.lock().violation.take().map_or(Ok(()), Err)
    }

    pub(super) fn set_degraded(&self, is_degraded: bool) {
        self.0.lock().is_degraded = is_degraded;
    }

    pub(super) fn is_degraded(&self) -> bool {
        self.0.lock().is_degraded
    }

    /// Returns the newest membership that has been seen in a state store. Each call reads the stores
    /// of the next few machines.
    pub(super) fn membership(&self) -> Arc<ClusterMembership> {
        let state = &mut *self.0.lock();
        for _ in 0..MACHINES_READ {
            state.next_read = (state.next_read + 1) % state.machines.len();
            let stored = read::membership(&state.machines[state.next_read].store());
            if let Some(newer) = stored
                .ok()
                .filter(|it| it.version > state.membership.version)
            {
                state.membership = Arc::new(newer);
            }
        }
        Arc::clone(&state.membership)
    }

    /// Records what the replicas on a machine know, and checks that no term has two leaders.
    pub(super) fn record_replicas(&self, machine: usize, replicas: &[(GroupId, Leadership)]) {
        let state = &mut *self.0.lock();
        let groups = replicas.iter().map(|(group, _)| *group);
        state.running.insert(machine, groups.collect());
        for (group, Leadership { leader, term, .. }) in replicas {
            let Some(leader) = *leader else { continue };
            let first = *state.leaders.entry((*group, *term)).or_insert(leader);
            if first != leader {
                let text = format!("{first} and {leader} both led {group} in term {term}");
                (state.violation).get_or_insert(Violation::new(Rule::Leaders, text));
            }
        }
    }

    /// Returns the leader of the latest term in which `group` had one.
    pub(super) fn leader(&self, group: GroupId) -> Option<NodeId> {
        let state = self.0.lock();
        let mut terms = state.leaders.range((group, 0)..=(group, u64::MAX));
        terms.next_back().map(|(_, leader)| *leader)
    }

    pub(super) fn running_replicas(&self, machine: usize) -> BTreeSet<GroupId> {
        let state = self.0.lock();
        state.running.get(&machine).cloned().unwrap_or_default()
    }

    pub(super) fn count(&self, event: Counted) {
        self.0.lock().counts[event as usize] += 1;
    }

    pub(super) fn stats(&self) -> impl Iterator<Item = (&'static str, u64)> + use<> {
        COUNTED.into_iter().zip(self.0.lock().counts)
    }
}
