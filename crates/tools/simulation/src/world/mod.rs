//! The simulated world, which consists of the machines, the network between them and the faults
//! injected into both.

mod disks;
mod fault;
mod fault_counts;
mod links;
mod network;
mod power;
pub mod traffic;

use std::collections::VecDeque;
use std::fmt;
use std::future::{Future, pending};
use std::sync::LazyLock;
use std::time::Duration;

use squorum_types::Random;
use turmoil::Sim;

use self::disks::Disks;
use self::fault::NodeNumber;
pub use self::fault::{
    DiskFaultKind, Fault, LinkFault, Planned, add_snapshot_power_cuts, fault, fault_phase_ms, plan,
};
use self::fault_counts::FaultCounts;
use self::links::{LATENCY_MS_MAX, Links};
pub use self::network::{PEER_PORT, SimDialer, address_of, listen};
use self::power::NEVER_MS;
use crate::Trace;
use crate::machine::{CrashKind, Machine};
use crate::oracle::{Rule, Violation};
use crate::trace::event;

pub const NODE_NAMES: [&str; 3] = ["node1", "node2", "node3"];

/// Maximum number of machines in a world.
pub const MACHINES_MAX: usize = squorum_meta::MEMBERS_MAX;

/// Returns the host names of the first `count` machines.
pub fn node_names(count: usize) -> &'static [&'static str] {
    static NAMES: LazyLock<Vec<&str>> = LazyLock::new(|| {
        let name = |number| &*format!("node{number}").leak();
        (1..=MACHINES_MAX).map(name).collect()
    });
    &NAMES[..count]
}

/// Maximum duration of a run, in simulated time.
const SIMULATED_MAX: Duration = Duration::from_secs(600);

/// How long a node stays down after a power cut, if the fault didn't specify a downtime.
const RESTART_PAUSE_MS: u64 = 100;

/// The exit result of a simulated process.
pub type Outcome = turmoil::Result;

pub struct World {
    sim: Sim<'static>,
    names: &'static [&'static str],
    machines: Vec<Machine>,
    links: Links,
    disks: Disks,
    /// The restart time of each node that is down.
    down: Vec<Option<u64>>,
    /// For each node that has a power cut scheduled, how long the node will stay down afterwards.
    pending_power_cuts: Vec<Option<u64>>,
    /// The faults that have not been injected yet, in time order.
    faults: VecDeque<Planned>,
    is_planned: bool,
    /// The host names of any cloned nodes that are currently running.
    copies: Vec<&'static str>,
    trace: Trace,
    fault_counts: FaultCounts,
}

impl World {
    /// Creates a world in which each named machine runs `software` and another host runs `clients`.
    pub fn new<S, R>(
        names: &'static [&'static str],
        random: &mut Random,
        trace: Trace,
        software: S,
        clients: impl Future<Output = Outcome> + 'static,
    ) -> World
    where
        S: Fn(Machine) -> R + Clone + 'static,
        R: Future<Output = Outcome> + 'static,
    {
        let mut sim = turmoil::Builder::new()
            .rng_seed(random.next_u64())
            .simulation_duration(SIMULATED_MAX)
            .min_message_latency(Duration::from_millis(1))
            .max_message_latency(Duration::from_millis(LATENCY_MS_MAX))
            // Use a large buffer, because turmoil returns an error when the buffer is full instead
            // of applying backpressure.
            .tcp_capacity(1 << 16)
            .enable_random_order()
            .build();
        let machines: Vec<Machine> = names
            .iter()
            .enumerate()
            .map(|(number, name)| Machine::new(name, number, random.next_u64()))
            .collect();
        for machine in &machines {
            let (machine, software) = (machine.clone(), software.clone());
            sim.host(machine.name, move || {
                let machine = machine.clone();
                let process = software(machine.clone());
                async move {
                    let Err(error) = process.await else {
                        return Ok(());
                    };
                    // Just record the error for now, since it may have been caused by a simulated
                    // power cut. `check_node` decides later whether it is a real failure.
                    machine.fail_to_start(error.to_string());
                    pending().await
                }
            });
        }
        sim.client("clients", clients);
        World {
            sim,
            names,
            links: Links::default(),
            disks: Disks::default(),
            down: vec![None; machines.len()],
            pending_power_cuts: vec![None; machines.len()],
            machines,
            faults: VecDeque::new(),
            is_planned: false,
            copies: Vec::new(),
            trace,
            fault_counts: FaultCounts::default(),
        }
    }

    /// Replaces the schedule of future faults.
    pub fn plan(&mut self, faults: Vec<Planned>) {
        self.faults = faults.into();
        self.is_planned = true;
    }

    pub fn now_ms(&self) -> u64 {
        self.sim.elapsed().as_millis() as u64
    }

    pub fn machines(&self) -> &[Machine] {
        &self.machines
    }

    /// Returns `true` if no process is running on the machine.
    pub fn is_down(&self, node: usize) -> bool {
        self.down[node].is_some()
    }

    /// Returns the number of faults of each type that have been injected so far.
    pub fn stats(&self) -> impl Iterator<Item = (&'static str, u64)> + use<> {
        self.fault_counts.stats().into_iter()
    }

    /// Returns the number of disks erased by [`lose_disk`](Self::lose_disk).
    pub fn lost_disks(&self) -> u64 {
        self.fault_counts.lost_disks()
    }

    /// Starts `software` on a copy of a machine. The copy runs alongside the original until the
    /// faults are healed.
    pub fn start_copy<R>(&mut self, copy: Machine, software: impl Fn(Machine) -> R + 'static)
    where
        R: Future<Output = Outcome> + 'static,
    {
        event!(
            self.trace,
            self.now_ms(),
            "starting a copy of {}",
            self.names[copy.number()]
        );
        self.fault_counts.copy();
        self.copies.push(copy.name);
        self.sim.host(copy.name, move || software(copy.clone()));
    }

    /// Returns the number of copies that have been started.
    pub fn copies(&self) -> u64 {
        self.fault_counts.copies()
    }

    /// Advances the simulation by one millisecond. Returns `true` once the clients have finished.
    ///
    /// # Errors
    ///
    /// Returns a violation if a process failed or exited unexpectedly.
    pub fn step(&mut self) -> Result<bool, Violation> {
        let now_ms = self.now_ms();
        while let Some(planned) = self.faults.pop_front_if(|planned| planned.at_ms <= now_ms) {
            self.inject(planned.fault);
        }
        for (from, to) in self.links.end(&self.sim, self.names, now_ms) {
            let (from, to) = (self.names[from], self.names[to]);
            event!(self.trace, now_ms, "healed link {from}-{to}");
        }
        self.disks.end(&self.machines, now_ms);
        for node in 0..self.machines.len() {
            if self.down[node].is_some_and(|until_ms| until_ms <= now_ms) {
                self.start(node);
            }
        }
        let stepped = self.sim.step();
        let done = stepped.map_err(|error| Violation::new(Rule::Process, error.to_string()))?;
        for node in 0..self.machines.len() {
            self.check_node(node)?;
        }
        Ok(done)
    }

    /// Kills the process on a machine and erases its disk. Does nothing if the machine is already
    /// down.
    pub fn lose_disk(&mut self, node: usize, down_ms: u64) {
        if self.down[node].is_some() {
            return;
        }
        event!(
            self.trace,
            self.now_ms(),
            "{} lost its disk",
            self.names[node]
        );
        self.end(node, CrashKind::Kill, down_ms);
        self.erase_disk(node);
    }

    /// Heals all active faults immediately and cancels any that are still scheduled.
    pub fn heal(&mut self) {
        event!(self.trace, self.now_ms(), "healing all faults");
        self.faults.clear();
        self.is_planned = false;
        for copy in self.copies.drain(..) {
            self.sim.crash(copy);
        }
        self.links.end_all(&self.sim, self.names);
        self.disks.end(&self.machines, u64::MAX);
        for node in 0..self.machines.len() {
            self.machines[node].clock.set_offset_ms(0);
            if self.pending_power_cuts[node].take().is_some() {
                self.machines[node].cancel_power_cut();
            }
            if self.down[node].is_some_and(|until_ms| until_ms != NEVER_MS) {
                self.start(node);
            }
        }
    }

    /// Injects a fault immediately.
    pub fn inject(&mut self, fault: Fault) {
        let now_ms = self.now_ms();
        event!(self.trace, now_ms, "{fault:?}");
        match fault {
            Fault::Restart {
                node,
                crash_kind,
                down_ms,
            } => self.end(node, crash_kind, down_ms),
            Fault::RestartAll {
                crash_kind,
                down_ms,
            } => {
                self.fault_counts.cluster_crash();
                for node in 0..self.machines.len() {
                    self.end(node, crash_kind, down_ms);
                }
            }
            Fault::PowerCutSoon {
                node,
                cut_point,
                down_ms,
            } => {
                // If the node is down, the power cut happens while its next process is starting.
                if self.pending_power_cuts[node].is_none() {
                    self.machines[node].cut_power_at(cut_point);
                    self.pending_power_cuts[node] = Some(down_ms);
                }
            }
            Fault::Link {
                from,
                to,
                kind,
                for_ms,
            } => self.inject_link_fault(from, to, kind, now_ms + for_ms),
            Fault::Isolate { node, kind, for_ms } => {
                for other in (0..self.machines.len()).filter(|other| *other != node) {
                    self.inject_link_fault(node, other, kind, now_ms + for_ms);
                }
            }
            Fault::Disk { node, kind, for_ms } => {
                self.inject_disk_fault(node, kind, now_ms + for_ms)
            }
            Fault::AllDisks { kind, for_ms } => {
                for node in 0..self.machines.len() {
                    self.inject_disk_fault(node, kind, now_ms + for_ms);
                }
            }
            Fault::ClockStep { node, offset_ms } => {
                self.fault_counts.clock_step();
                self.machines[node].clock.set_offset_ms(offset_ms);
            }
        }
    }

    fn inject_link_fault(
        &mut self,
        from: NodeNumber,
        to: NodeNumber,
        kind: LinkFault,
        until_ms: u64,
    ) {
        let link = (from, to);
        let links = &mut self.links;
        if links.begin(&self.sim, self.names, link, kind, until_ms) {
            self.fault_counts.link_fault(kind);
        }
    }

    fn inject_disk_fault(&mut self, node: NodeNumber, kind: DiskFaultKind, until_ms: u64) {
        if self.disks.begin(&self.machines[node], kind, until_ms) {
            self.fault_counts.disk_fault(kind);
        }
    }

    /// Kills the process on a machine and restarts it immediately.
    pub fn restart(&mut self, node: NodeNumber) {
        self.end(node, CrashKind::Kill, 0);
    }

    /// Crashes the process on a machine and schedules its restart.
    fn end(&mut self, node: NodeNumber, crash_kind: CrashKind, down_ms: u64) {
        if self.down[node].is_some() {
            return;
        }
        let machine = &self.machines[node];
        // Stop the disk before crashing the process, so that destructors cannot write anything to
        // it.
        machine.end(crash_kind);
        self.pending_power_cuts[node] = None;
        if crash_kind == CrashKind::PowerCut {
            self.silence(node);
        }
        self.sim.crash(self.names[node]);
        self.down[node] = Some(self.now_ms() + down_ms);
        self.fault_counts.crash_kind(crash_kind);
    }

    /// Cuts the network links of a machine that has lost power. As in a real power failure, the
    /// machine's peers are not notified that their connections to it have closed.
    fn silence(&self, node: NodeNumber) {
        let others = (0..self.machines.len()).filter(|other| *other != node);
        for other in others.filter(|other| !self.links.has_fault_between(node, *other)) {
            let (a, b) = (self.names[node], self.names[other]);
            self.sim.partition(a, b);
        }
    }

    fn start(&mut self, node: NodeNumber) {
        event!(self.trace, self.now_ms(), "starting {}", self.names[node]);
        let others = (0..self.machines.len()).filter(|other| *other != node);
        for other in others.filter(|other| !self.links.has_fault_between(node, *other)) {
            self.sim.repair(self.names[node], self.names[other]);
        }
        self.down[node] = None;
        self.sim.bounce(self.names[node]);
    }

    /// Crashes the process if its machine has lost power. Returns a violation if the process failed
    /// for any other reason.
    fn check_node(&mut self, node: NodeNumber) -> Result<(), Violation> {
        let name = self.names[node];
        if self.down[node].is_some() {
            // We crashed this process on purpose, so ignore any errors that it reported as a
            // result.
            self.machines[node].take_failures();
            return Ok(());
        }
        if !self.machines[node].is_powered() {
            let down_ms = self.pending_power_cuts[node]
                .take()
                .unwrap_or(RESTART_PAUSE_MS);
            event!(self.trace, self.now_ms(), "{name} lost power");
            self.end(node, CrashKind::PowerCut, down_ms);
            self.fault_counts.power_cut_within_operation();
            self.machines[node].take_failures();
            return Ok(());
        }
        let failure = self.machines[node].take_failures().into_iter().next();
        match failure {
            // The server quarantines a log that it cannot read, and starts as a new node.
            Some(failure) if self.machines[node].has_damaged_log() => {
                event!(self.trace, self.now_ms(), "{}", failure.text);
                self.lose_disk(node, RESTART_PAUSE_MS);
                Ok(())
            }
            Some(failure) => Err(failure),
            None if !self.sim.is_host_running(name) => Err(Violation::new(
                Rule::Process,
                format!("{name} exited unexpectedly"),
            )),
            None => Ok(()),
        }
    }
}

impl fmt::Debug for World {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("World")
            .field("now_ms", &self.now_ms())
            .finish_non_exhaustive()
    }
}
