//! Simulates clusters that have more nodes than replicas, using the clients and the oracle of the
//! `queues` layer.
//!
//! The [`Operator`] runs on the clients' host and leads the cluster through these phases:
//!
//! 1. While faults are injected, the cluster grows, loses and replaces nodes, moves replicas, and
//!    widens and narrows queues.
//! 2. After the faults are healed, one directed scenario runs.
//! 3. The clients drain the queues, and the placement must settle.

mod admin;
pub mod backlog;
mod control;
mod fault_free;
pub mod idle;
mod members;
mod moves;
mod operator;
mod outages;
mod placement;
mod plan;
mod probe;
mod process;
mod scenarios;

use std::sync::Arc;
use std::sync::atomic::Ordering;

use squorum_types::{GroupId, Random};

use self::control::Control;
use self::operator::Operator;
use self::outages::Outages;
use self::plan::ScalePlan;
use super::Shared;
use super::copies::Copy;
use super::drain::Drain;
use crate::Trace;
use crate::machine::Machine;
use crate::oracle::{self, Rule, Violation};
use crate::replicas::Replicas;
use crate::report::Report;
use crate::world::{World, node_names};

/// Runs the simulation for one seed. `nodes` overrides the number of machines that the seed selects.
pub fn run(seed: u64, nodes: Option<usize>, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let (plan, workload) = ScalePlan::new(seed, nodes, &mut random);
    let shared = Shared::new(workload, random.next_u64(), trace.clone());
    let operator = Operator::new(shared.clone(), plan, random.next_u64());
    let control = operator.control.clone();
    let mut world = new_world(&shared, &control, &mut random, operator.run());
    let mut replicas = Replicas::new([]);
    let driven = drive(&mut world, &mut replicas, &shared, &control, &mut random);
    let mut violations = Vec::from_iter(driven.err());
    violations.extend(shared.violations());
    replicas.absorb_into(&trace, world.machines());
    let mut stats = shared.stats(&world, &replicas);
    stats.extend(control.stats());
    stats.push(("nodes", shared.plan.layout.machines as u64));
    Report::new(seed, &trace, world.now_ms(), violations, stats)
}

/// Creates a world in which only the bootstrap nodes are running.
fn new_world(
    shared: &Shared,
    control: &Control,
    random: &mut Random,
    operator: impl Future<Output = Result<(), Violation>> + 'static,
) -> World {
    let software = {
        let (shared, control) = (shared.clone(), control.clone());
        move |machine| process::run(machine, shared.clone(), control.clone())
    };
    let clients = {
        let control = control.clone();
        async move {
            if let Err(violation) = operator.await {
                control.fail(violation);
            }
            Ok(())
        }
    };
    let layout = &shared.plan.layout;
    let names = node_names(layout.machines);
    let mut world = World::new(names, random, shared.trace.clone(), software, clients);
    for spare in layout.bootstrap_nodes..layout.machines {
        world.reserve(spare);
    }
    control.set_machines(Arc::from(world.machines()));
    world
}

fn drive(
    world: &mut World,
    replicas: &mut Replicas,
    shared: &Shared,
    control: &Control,
    random: &mut Random,
) -> Result<(), Violation> {
    let (mut outages, mut copy) = (Outages::default(), Copy::Done);
    let (mut drain, mut done_ms) = (None, None);
    loop {
        let is_done = world.step()?;
        let now_ms = world.now_ms();
        let was_faulty = world.has_planned_faults();
        control.execute_orders(world)?;
        copy = match (was_faulty, world.has_planned_faults()) {
            (false, true) => (shared.plan.copy(random, now_ms)).map_or(Copy::Done, Copy::Planned),
            (true, true) => copy.step(world, shared),
            (_, false) => Copy::Done,
        };
        let is_outage = world.has_active_faults() || control.is_degraded();
        outages.observe(is_outage, now_ms, &shared.recorder);
        if shared.is_healed.load(Ordering::Relaxed) && !shared.is_drained.load(Ordering::Relaxed) {
            drain
                .get_or_insert(Drain::begin(now_ms))
                .step(shared, now_ms)?;
        }
        if Replicas::is_due(now_ms) {
            oracle::availability::check(&shared.recorder.lock())?;
        }
        let is_converged = have_converged(world, replicas, control)?;
        if is_done && is_converged {
            return Ok(());
        }
        if is_done && now_ms > *done_ms.get_or_insert(now_ms) + super::CONVERGENCE_MS_MAX {
            let text = format!("the replicas have not converged at {now_ms} ms");
            return Err(Violation::new(Rule::Liveness, text));
        }
    }
}

/// Compares the replicas that the running machines are supposed to have.
fn have_converged(
    world: &World,
    replicas: &mut Replicas,
    control: &Control,
) -> Result<bool, Violation> {
    if !Replicas::is_due(world.now_ms()) {
        return Ok(false);
    }
    let membership = control.membership();
    replicas.set_groups(membership.placement.iter().map(|(group, _)| group));
    let holds = |machine: &Machine, group: GroupId| {
        !world.is_down(machine.number()) && membership.holds(machine.node_id(), group)
    };
    replicas.compare(world.machines(), world.now_ms(), holds)
}
