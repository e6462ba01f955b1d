//! Runs one of the two clusters, together with its clients and its faults.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use futures::future::LocalBoxFuture;
use squorum_consensus::ApplyOn;
use squorum_management::ManagedNode;
use squorum_node::NodeOptions;
use squorum_types::{GroupId, NodeId, Random};

use super::client::Client;
use super::history::{History, Side};
use super::plan::{ClusterPlan, Plan, SHARDS};
use crate::Trace;
use crate::endpoint::Endpoint;
use crate::environment::SimClock;
use crate::machine::Machine;
use crate::oracle::{Rule, Violation};
use crate::queues::members;
use crate::queues::node::start_process;
use crate::replicas::Replicas;
use crate::world::{self, Fault, Planned, SimDialer, World, address_of};

/// Maximum time for the cluster to bootstrap and create its queues.
const BOOTSTRAP_MS_MAX: u64 = 20_000;

/// A request that runs in a node's process.
pub(super) type Call = Box<dyn FnOnce(Arc<ManagedNode>) -> LocalBoxFuture<'static, ()>>;

/// Starts additional tasks in the process of a node that has just started.
pub(super) type StartHook = Box<dyn Fn(&ManagedNode)>;

/// The state that a cluster's nodes, its clients and the simulation driver share.
pub(super) struct Cluster {
    pub(super) side: Side,
    pub(super) plan: Rc<Plan>,
    pub(super) history: Rc<RefCell<History>>,
    pub(super) trace: Trace,
    pub(super) endpoints: Vec<Endpoint<Call>>,
    pub(super) on_start: OnceCell<StartHook>,
    pub(super) clocks: RefCell<Vec<SimClock>>,
    /// The machine on which each node has run.
    pub(super) machine_numbers: RefCell<BTreeMap<NodeId, usize>>,
    /// The leaders that the latest backup found.
    pub(super) shard_leaders: RefCell<Vec<NodeId>>,
    /// The faults that clients have asked for, in order to hit a particular step.
    pub(super) requested_faults: RefCell<Vec<Fault>>,
    /// Set by the clients once the queues exist. The faults begin at that time.
    pub(super) is_ready: Cell<bool>,
    pub(super) is_healed: Cell<bool>,
    /// Whether the operator has added the source's master key to the key files.
    pub(super) is_old_key_added: Cell<bool>,
}

pub(super) struct Run {
    pub(super) violation: Option<Violation>,
    pub(super) simulated_ms: u64,
    pub(super) stats: Vec<(&'static str, u64)>,
}

impl Cluster {
    pub(super) fn new(
        side: Side,
        plan: &Rc<Plan>,
        history: &Rc<RefCell<History>>,
        trace: &Trace,
    ) -> Rc<Cluster> {
        let names = plan.of(side).names.iter();
        Rc::new(Cluster {
            side,
            plan: Rc::clone(plan),
            history: Rc::clone(history),
            trace: trace.clone(),
            endpoints: names.map(|_| Endpoint::default()).collect(),
            on_start: OnceCell::new(),
            clocks: RefCell::default(),
            machine_numbers: RefCell::default(),
            shard_leaders: RefCell::default(),
            requested_faults: RefCell::default(),
            is_ready: Cell::default(),
            is_healed: Cell::default(),
            is_old_key_added: Cell::default(),
        })
    }

    pub(super) fn own_plan(&self) -> &ClusterPlan {
        self.plan.of(self.side)
    }

    /// Runs the cluster until `clients` has finished and the replicas have converged.
    pub(super) fn run(
        self: Rc<Self>,
        random: &mut Random,
        clients: impl AsyncFnOnce(Client) + 'static,
    ) -> Run {
        let (plan, cluster) = (self.own_plan(), Rc::clone(&self));
        let software = move |machine| Rc::clone(&cluster).run_node(machine);
        let client = Client::new(Rc::clone(&self), random.next_u64());
        let clients = async move {
            Box::pin(clients(client)).await;
            Ok(())
        };
        let mut world = World::new(plan.names, random, self.trace.clone(), software, clients);
        for machine in world.machines() {
            machine.clock.start_later(plan.later_ms);
            self.clocks.borrow_mut().push(machine.clock.clone());
        }
        let mut replicas = Replicas::new((0..=u32::from(SHARDS)).map(GroupId));
        let violation = self.drive(&mut world, &mut replicas, random).err();
        replicas.absorb_into(&self.trace, world.machines());
        let stats = world.stats().chain(replicas.stats());
        Run {
            violation,
            simulated_ms: world.now_ms(),
            stats: stats.chain([("lost disks", world.lost_disks())]).collect(),
        }
    }

    async fn run_node(self: Rc<Self>, machine: Machine) -> turmoil::Result {
        let plan = self.own_plan();
        self.machine_numbers
            .borrow_mut()
            .insert(machine.node_id(), machine.number());
        let process = machine.boot_with_segments(plan.segment_bytes)?;
        let mut options = NodeOptions {
            seeds: plan.names.iter().copied().map(address_of).collect(),
            advertise: address_of(machine.name),
            replaces: machine.replaces(),
            incarnation: Some(machine.next_incarnation()),
            shard_count: SHARDS,
            apply_on: ApplyOn::Caller,
            checkpoint: plan.checkpoint,
            ..NodeOptions::new(machine.node_id(), machine.scratch())
        };
        let (encryption, entropy) = (self.plan.encryption, Arc::clone(&process.entropy));
        encryption.configure(
            &mut options,
            self.side,
            self.is_old_key_added.get(),
            entropy,
        );
        let node = start_process(&machine, process, options, SimDialer::default()).await?;
        if let Some(on_start) = self.on_start.get() {
            on_start(&node);
        }
        let mut calls = self.endpoints[machine.number()].open();
        while let Some(call) = calls.recv().await {
            tokio::task::spawn_local(call(node.clone()));
        }
        Ok(())
    }

    fn drive(
        &self,
        world: &mut World,
        replicas: &mut Replicas,
        random: &mut Random,
    ) -> Result<(), Violation> {
        let plan = self.own_plan();
        let mut step = |world: &mut World, until_ms: u64, goal: &str| {
            for fault in self.requested_faults.take() {
                world.inject(fault);
            }
            let is_done = world.step()?;
            if world.now_ms() > until_ms {
                let text = format!(
                    "the {:?} cluster has not {goal} at {until_ms} ms",
                    self.side
                );
                return Err(Violation::new(Rule::Liveness, text));
            }
            Ok(replicas.have_converged(world.machines(), world.now_ms())? && is_done)
        };
        while !self.is_ready.get() {
            step(world, BOOTSTRAP_MS_MAX, "bootstrapped")?;
        }
        let (begin_ms, end_ms) = (world.now_ms(), world.now_ms() + plan.fault_phase_ms);
        let faults = world::plan(random, plan.names.len().max(2), begin_ms, end_ms);
        let adapt = |Planned { at_ms, fault }| {
            Some(Planned {
                at_ms,
                fault: self.adapt(fault)?,
            })
        };
        world.plan(faults.into_iter().filter_map(adapt).collect());
        let mut disk_loss_ms = plan.disk_loss_ms;
        while world.now_ms() < end_ms {
            step(world, end_ms, "been healed")?;
            let is_due = |at_ms: &mut u64| {
                world.now_ms() >= begin_ms + *at_ms
                    && members::all_store_everything(world.machines())
            };
            if disk_loss_ms.take_if(is_due).is_some() {
                let node = random.below(plan.names.len() as u64) as usize;
                world.lose_disk(node, random.below(1_000));
            }
        }
        world.heal();
        self.is_healed.set(true);
        while !step(world, end_ms + plan.healed_ms_max, "finished its work")? {}
        Ok(())
    }

    /// Adapts a fault to the size of the cluster. A single node has no links, and no other clock
    /// that could outvote its own.
    pub(super) fn adapt(&self, mut fault: Fault) -> Option<Fault> {
        if self.endpoints.len() == 1 {
            match &mut fault {
                Fault::Link { .. } | Fault::Isolate { .. } | Fault::ClockStep { .. } => {
                    return None;
                }
                Fault::Restart { node, .. }
                | Fault::PowerCutSoon { node, .. }
                | Fault::Disk { node, .. } => *node = 0,
                Fault::RestartAll { .. } | Fault::AllDisks { .. } => {}
            }
        }
        Some(fault)
    }
}
