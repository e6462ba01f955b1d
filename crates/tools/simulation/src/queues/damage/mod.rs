//! Adds damaged bodies, logs and tables to the workload and the faults of the `queues` layer.
//!
//! Most runs spare one copy of every body, and must end with no loss and equal replicas. The others
//! also damage every copy of some bodies. The nodes must name exactly those messages. One disk then
//! returns the right data again, so that the usual checks apply to every run.

mod bodies;
mod faults;
mod process;

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use squorum_types::{GroupId, Random};

use self::bodies::stubs_of;
use self::faults::Faults;
use self::process::Scrubbers;
use super::plan::Plan;
use super::{Phase, SHARDS, Shared, client, drive, members, next_phase};
use crate::Trace;
use crate::oracle::{Rule, Violation};
use crate::replicas::Replicas;
use crate::report::Report;
use crate::trace::event;
use crate::world::{NODE_NAMES, World};

/// Maximum time for each stage of the repairs after the faults have been healed.
const REPAIR_MS_MAX: u64 = 40_000;
const REPAIR_CHECK_INTERVAL_MS: u64 = 100;
/// Events of the `queues` layer that this layer never causes.
const UNUSED_STATS: [&str; 3] = ["copies of nodes", "finished upgrades", "version changes"];

struct Run {
    world: World,
    replicas: Replicas,
    shared: Shared,
    scrubbers: Scrubbers,
    faults: Faults,
    random: Random,
}

/// Runs the simulation for one seed.
pub fn run(seed: u64, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let mut plan = Plan::new(&mut Random::new(random.next_u64()));
    (plan.starts_with_old_version, plan.push) = (false, None);
    // With few consumers, messages wait long enough to be damaged and to be in snapshots.
    (plan.producers, plan.consumers) = (2, 2 + random.below(3));
    plan.send_pause_ms_max = plan.send_pause_ms_max.max(160);
    plan.moved_bytes_max = random.once_in(2).then_some(1_000);
    let shared = Shared::new(plan, random.next_u64(), trace.clone());
    let scrubbers = Scrubbers::default();
    let software = {
        let (shared, scrubbers) = (shared.clone(), scrubbers.clone());
        move |machine| process::run(machine, shared.clone(), scrubbers.clone())
    };
    let clients = client::run(shared.clone(), random.next_u64());
    let mut run = Run {
        world: World::new(&NODE_NAMES, &mut random, trace.clone(), software, clients),
        replicas: Replicas::new((0..=u32::from(SHARDS)).map(GroupId)),
        faults: Faults::new(random.next_u64(), shared.clone()),
        shared,
        scrubbers,
        random,
    };
    let mut violations = Vec::from_iter(run.drive().err());
    violations.extend(run.shared.violations());
    run.replicas.absorb_into(&trace, run.world.machines());
    let mut stats = run.shared.stats(&run.world, &run.replicas);
    stats.retain(|(name, _)| !UNUSED_STATS.contains(name));
    stats.extend(run.faults.stats());
    Report::new(seed, &trace, run.world.now_ms(), violations, stats)
}

impl Run {
    fn drive(&mut self) -> Result<(), Violation> {
        let mut phase = Phase::Bootstrapping;
        while phase == Phase::Bootstrapping {
            self.step()?;
            phase = next_phase(phase, &mut self.world, &self.shared, &mut self.random)?;
        }
        self.replicas.allows_stubs = true;
        let until_ms = self.world.now_ms() + self.shared.plan.fault_phase_ms;
        while self.world.now_ms() < until_ms {
            self.faults.inject(&mut self.world)?;
            self.step()?;
        }
        self.world.heal();
        // Stop the producers, or the few consumers could not drain the queues after a slow repair.
        self.shared.is_healed.store(true, Ordering::Relaxed);
        self.scrubbers.request_pass();
        self.wait_until(Run::check_rebuilt)?;
        self.scrubbers.request_pass();
        self.wait_until(Run::check_named)?;
        self.wait_until(Run::check_repaired)?;
        self.replicas.allows_stubs = false;
        let (world, replicas) = (&mut self.world, &mut self.replicas);
        drive(phase, world, replicas, &self.shared, &mut self.random)
    }

    fn step(&mut self) -> Result<(), Violation> {
        self.world.step()?;
        if let Some(node) = self.scrubbers.take_rebuild() {
            self.faults.rebuild(&mut self.world, node);
        }
        let (machines, now_ms) = (self.world.machines(), self.world.now_ms());
        self.replicas.have_converged(machines, now_ms).map(drop)
    }

    fn wait_until(&mut self, check: fn(&Run) -> Result<(), String>) -> Result<(), Violation> {
        let deadline_ms = self.world.now_ms() + REPAIR_MS_MAX;
        loop {
            for _ in 0..REPAIR_CHECK_INTERVAL_MS {
                self.step()?;
            }
            let now_ms = self.world.now_ms();
            let Err(text) = check(self) else {
                event!(self.shared.trace, now_ms, "a stage of the repairs is over");
                return Ok(());
            };
            if now_ms > deadline_ms {
                let text = format!("at {now_ms} ms, {text}");
                return Err(Violation::new(Rule::Repair, text));
            }
        }
    }

    fn check_rebuilt(&self) -> Result<(), String> {
        let machines = self.world.machines();
        let mut damaged = machines.iter();
        match damaged.find(|it| it.store().base().has_damaged_table()) {
            Some(machine) => Err(format!("{} has not rebuilt itself", machine.name)),
            None if members::all_store_everything(machines) => Ok(()),
            None => Err("a rebuilt node does not store every group".to_owned()),
        }
    }

    /// Checks that the only stubs are those of the bodies without a copy, and that they are named.
    fn check_named(&self) -> Result<(), String> {
        for machine in self.world.machines() {
            let name = machine.name;
            let report = self.scrubbers.completed_pass(machine.number());
            let report = report.ok_or(format!("{name} has not completed a scrub"))?;
            if report.damaged_segments > 0 {
                return Err(format!("{name} has not discarded a damaged log segment"));
            }
            let stubs = stubs_of(&machine.store());
            if let Some(stub) = stubs.iter().find(|it| !self.faults.bodies.is_doomed(it)) {
                let id = stub.describe(0).id;
                return Err(format!("{name} lacks message {id}, which had a copy"));
            }
            let damaged = BTreeSet::from_iter(stubs.iter().map(|it| it.describe(0).id));
            let lost = report.damaged_messages.into_iter().filter(|it| it.is_lost);
            let named = BTreeSet::from_iter(lost.map(|it| it.id));
            if named != damaged {
                return Err(format!("{name} names {named:?} instead of {damaged:?}"));
            }
        }
        Ok(())
    }

    fn check_repaired(&self) -> Result<(), String> {
        let machines = self.world.machines();
        self.faults.bodies.restore(&machines[0]);
        match machines.iter().find(|it| !stubs_of(&it.store()).is_empty()) {
            Some(machine) => Err(format!("{} has not fetched a body", machine.name)),
            None => Ok(()),
        }
    }
}
