//! Runs the source and the target cluster, together with their clients and their faults.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use squorum_management::ManagedNode;
use squorum_node::NodeOptions;
use squorum_types::{GroupId, NodeId, Random};

use super::Client;
use super::plan::{ClusterPlan, Plan, SHARDS, Side};
use super::record::Record;
use crate::client::{ClusterHandle, body};
use crate::environment::SimClock;
use crate::history::{QueuePlan, Recorder};
use crate::machine::Machine;
use crate::node::{self, start_process};
use crate::oracle::{Rule, Violation};
use crate::replicas::Replicas;
use crate::world::{self, Fault, Planned, SimDialer, World, node_names};
use crate::{Report, Trace, members};

/// Maximum time for the cluster to bootstrap and create its queues.
const BOOTSTRAP_MS_MAX: u64 = 20_000;
/// The timeout for a response, which is the same as that of the command line.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The time at which the history continues in the target. It follows every event in the source,
/// but precedes the end of a visibility timeout of an hour.
const TARGET_START_MS: u64 = 1_000_000;

/// Starts additional tasks in the process of a node that has just started.
pub(crate) type StartHook = Box<dyn Fn(&ManagedNode)>;

/// The results of the clusters that have run so far.
pub(crate) struct Clusters {
    pub(crate) recorder: Recorder,
    pub(super) record: Rc<RefCell<Record>>,
    pub(crate) simulated_ms: u64,
    trace: Trace,
    violations: Vec<Violation>,
    stats: BTreeMap<&'static str, u64>,
}

/// The state that a cluster's nodes, its clients and the simulation driver share.
pub(crate) struct Cluster {
    pub(crate) side: Side,
    pub(super) plan: Plan,
    pub(crate) record: Rc<RefCell<Record>>,
    handle: ClusterHandle,
    on_start: Option<StartHook>,
    pub(crate) clocks: RefCell<Vec<SimClock>>,
    /// The machine on which each node has run.
    pub(super) machine_numbers: RefCell<BTreeMap<NodeId, usize>>,
    /// The leaders that the latest backup found.
    pub(super) shard_leaders: RefCell<Vec<NodeId>>,
    /// The faults that clients have asked for, in order to hit a particular step.
    pub(super) requested_faults: RefCell<Vec<Fault>>,
    /// Set by the clients once the queues exist. The faults begin at that time.
    pub(crate) is_ready: Cell<bool>,
    pub(crate) is_healed: Cell<bool>,
    /// Whether the operator has added the source's master key to the key files.
    pub(super) is_old_key_added: Cell<bool>,
}

impl Clusters {
    pub(crate) fn new(queues: Vec<QueuePlan>, trace: Trace) -> Clusters {
        Clusters {
            recorder: Recorder::new(queues),
            record: Rc::new(RefCell::new(Record::new())),
            simulated_ms: 0,
            trace,
            violations: Vec::new(),
            stats: BTreeMap::new(),
        }
    }

    /// Runs the source, or the target if the source has run, until `clients` has finished and the
    /// replicas have converged.
    pub(crate) fn run(
        &mut self,
        plan: &Plan,
        on_start: Option<StartHook>,
        random: &mut Random,
        clients: impl AsyncFnOnce(Client) + 'static,
    ) {
        let cluster = Rc::new(self.next_cluster(plan, on_start));
        let (plan, shared) = (cluster.own_plan(), Rc::clone(&cluster));
        let software = move |machine| Rc::clone(&shared).run_node(machine);
        let client = Client::new(
            Rc::clone(&cluster),
            cluster.handle.clone(),
            random.next_u64(),
        );
        let clients = async move {
            Box::pin(clients(client)).await;
            Ok(())
        };
        let names = node_names(plan.nodes);
        let mut world = World::new(names, random, self.trace.clone(), software, clients);
        for machine in world.machines() {
            machine.clock.start_later(plan.later_ms);
            cluster.clocks.borrow_mut().push(machine.clock.clone());
        }
        let mut replicas = Replicas::new((0..=u32::from(SHARDS)).map(GroupId));
        self.violations
            .extend(cluster.drive(&mut world, &mut replicas, random).err());
        replicas.absorb_into(&self.trace, world.machines());
        self.simulated_ms += world.now_ms();
        let stats = world.stats().chain(replicas.stats());
        for (name, count) in stats.chain([("lost disks", world.lost_disks())]) {
            *self.stats.entry(name).or_default() += count;
        }
    }

    fn next_cluster(&self, plan: &Plan, on_start: Option<StartHook>) -> Cluster {
        let (side, start_ms) = match self.simulated_ms {
            0 => (Side::Source, 0),
            _ => (Side::Target, TARGET_START_MS),
        };
        let nodes = plan.of(side).nodes;
        Cluster {
            side,
            plan: plan.clone(),
            record: Rc::clone(&self.record),
            handle: ClusterHandle {
                start_ms,
                timeout: TIMEOUT,
                // A restore writes a whole table as one log entry.
                body: body::short,
                ..ClusterHandle::new(nodes, nodes, self.recorder.clone(), self.trace.clone())
            },
            on_start,
            clocks: RefCell::default(),
            machine_numbers: RefCell::default(),
            shard_leaders: RefCell::default(),
            requested_faults: RefCell::default(),
            is_ready: Cell::default(),
            is_healed: Cell::default(),
            is_old_key_added: Cell::default(),
        }
    }

    pub(crate) fn is_clean(&self) -> bool {
        self.violations.is_empty() && self.recorder.lock().violations.is_empty()
    }

    /// Adds the violations and the statistics of the clusters to those of the layer.
    pub(crate) fn report(
        &self,
        seed: u64,
        violations: Vec<Violation>,
        mut stats: Vec<(&'static str, u64)>,
    ) -> Report {
        stats.extend(self.stats.clone());
        let violations = [self.violations.clone(), violations].concat();
        Report::new(seed, &self.trace, self.simulated_ms, violations, stats)
    }
}

impl Cluster {
    pub(crate) fn own_plan(&self) -> &ClusterPlan {
        self.plan.of(self.side)
    }

    async fn run_node(self: Rc<Self>, machine: Machine) -> turmoil::Result {
        let plan = self.own_plan();
        self.machine_numbers
            .borrow_mut()
            .insert(machine.node_id(), machine.number());
        let process = machine.boot_with_segments(plan.segment_bytes)?;
        let mut options = NodeOptions {
            checkpoint: plan.checkpoint,
            ..node::options(&machine, plan.nodes, SHARDS)
        };
        let (encryption, entropy) = (self.plan.encryption, Arc::clone(&process.entropy));
        encryption.configure(
            &mut options,
            self.side,
            self.is_old_key_added.get(),
            entropy,
        );
        let node = start_process(&machine, process, options, SimDialer::default()).await?;
        if let Some(on_start) = &self.on_start {
            on_start(&node);
        }
        self.handle.serve(node, machine.number()).await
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
        let faults = world::plan(random, plan.nodes.max(2), begin_ms, end_ms);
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
                let node = random.below(plan.nodes as u64) as usize;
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
        if self.own_plan().nodes == 1 {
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
