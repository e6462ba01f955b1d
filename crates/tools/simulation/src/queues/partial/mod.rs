//! Checks that a slow node or a cut link does not stop the cluster, and that health tells the truth.
//!
//! The other layers inject many short faults, and excuse the requests that fail meanwhile. A run of
//! this layer has one fault that lasts up to a minute, and requires the cluster to adapt to it. Every
//! node has clients of its own, so the rules can tell which nodes serve.

mod plan;
mod process;
mod record;
mod rules;
mod workload;

use std::collections::BTreeSet;
use std::future::pending;
use std::sync::Arc;

use squorum_management::StopAnswer;
use squorum_meta::read;
use squorum_types::{GroupId, Random};

use self::plan::{Case, Plan};
use self::record::{Record, Recorder};
use self::rules::{ADAPT_MS, Run, recovery_ms};
use crate::Trace;
use crate::machine::CrashKind;
use crate::oracle::{Rule, Violation};
use crate::report::Report;
use crate::trace::event;
use crate::world::{Fault, World, node_names};

/// Maximum time for the cluster to become healthy, or for a node to get an answer.
const WAIT_MS_MAX: u64 = 90_000;
/// Time without a leader change after which the cluster is calm. The balancer waits five seconds.
const CALM_MS: u64 = 7_000;
/// Interval at which the driver looks at the record.
const CHECK_MS: u64 = 50;

type Step<T = ()> = Result<T, Violation>;

#[derive(Clone, Debug)]
struct Shared {
    plan: Arc<Plan>,
    recorder: Recorder,
    trace: Trace,
}

struct Driver {
    world: World,
    shared: Shared,
    random: Random,
    permits: u64,
}

/// Runs the simulation for one seed.
pub fn run(seed: u64, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let shared = Shared {
        plan: Arc::new(Plan::new(seed, &mut random)),
        recorder: Recorder::default(),
        trace: trace.clone(),
    };
    event!(trace, 0, "{:?}", shared.plan);
    let software = {
        let shared = shared.clone();
        move |machine| process::run(machine, shared.clone())
    };
    let names = node_names(shared.plan.nodes);
    let mut driver = Driver {
        world: World::new(names, &mut random, trace.clone(), software, pending()),
        shared,
        random,
        permits: 0,
    };
    let violations = driver.drive().unwrap_or_else(|violation| vec![violation]);
    let record = driver.shared.recorder.lock();
    let failed = record.requests.iter().filter(|it| it.error.is_some());
    let stats = vec![
        ("requests", record.requests.len() as u64),
        ("failed requests", failed.count() as u64),
        ("arrivals", record.arrived.len() as u64),
        ("leader changes", record.leader_changes().count() as u64),
        ("stop permits", driver.permits),
    ];
    Report::new(seed, &trace, driver.world.now_ms(), violations, stats)
}

impl Driver {
    fn drive(&mut self) -> Step<Vec<Violation>> {
        let plan = Arc::clone(&self.shared.plan);
        for fault in plan.initial_faults() {
            self.world.inject(fault);
        }
        self.wait("the cluster is calm", |record, now_ms| {
            let is_healthy = |node| {
                record
                    .health_of(node)
                    .next_back()
                    .is_some_and(|it| it.is_healthy)
            };
            record.serving.len() == plan.nodes
                && (0..plan.nodes).all(is_healthy)
                && record
                    .leaders
                    .values()
                    .all(|it| it.known_ms + CALM_MS < now_ms)
        })?;
        let (victim, begin_ms) = (self.victim(), self.world.now_ms());
        let other = (victim + 1 + self.random.below(plan.nodes as u64 - 1) as usize) % plan.nodes;
        let fault_ms = begin_ms..begin_ms + plan.fault_ms;
        self.world
            .plan(plan.faults((victim, other), begin_ms, &mut self.random));
        match plan.case {
            Case::RollingRestart => self.restart_with_permits(fault_ms.end)?,
            Case::RollingRestartWithCut => {
                self.run_until(begin_ms + ADAPT_MS)?;
                self.restart_with_permits(fault_ms.end)?;
            }
            Case::Regions => {
                self.run_until(begin_ms + CALM_MS)?;
                self.world.power_off(victim, CrashKind::Kill);
                self.run_until(fault_ms.end)?;
                self.world.power_on(victim);
            }
            Case::Shutdown => return self.shut_down().map(|()| Vec::new()),
            _ => self.run_until(fault_ms.end)?,
        }
        if plan.case != Case::Regions {
            self.world.heal();
        }
        self.run_until(fault_ms.end + recovery_ms(plan.case))?;
        let run = Run {
            plan: &plan,
            record: &self.shared.recorder.lock(),
            victim,
            other,
            fault_ms,
            end_ms: self.world.now_ms(),
        };
        Ok(run.violations())
    }

    /// Chooses the leader of the metadata group half of the time, because every request needs it.
    fn victim(&mut self) -> usize {
        let leader = self.shared.recorder.lock().leader(GroupId::META);
        let mut machines = self.world.machines().iter();
        let leader = machines.position(|it| Some(it.node_id()) == leader);
        let is_leader = self.random.once_in(2) || self.shared.plan.case == Case::Frozen;
        let any = self.random.below(self.shared.plan.nodes as u64) as usize;
        leader.filter(|_| is_leader).unwrap_or(any)
    }

    /// Lets all nodes ask for a permit at once, and restarts each node that gets one.
    fn restart_with_permits(&mut self, until_ms: u64) -> Step {
        let nodes = self.shared.plan.nodes;
        self.shared.recorder.lock().asking = (0..nodes).collect();
        while self.world.now_ms() < until_ms {
            self.run_until(self.world.now_ms() + CHECK_MS)?;
            let answers = std::mem::take(&mut self.shared.recorder.lock().answers);
            for (node, answer) in answers {
                match answer {
                    StopAnswer::Wait { .. } => continue,
                    StopAnswer::Safe => self.permits += 1,
                    _ => {
                        return Err(Violation::new(
                            Rule::Stopping,
                            format!("node{} {answer}", node + 1),
                        ));
                    }
                }
                // Ask again only after the others have had their turn.
                let asking = &mut self.shared.recorder.lock().asking;
                asking.remove(&node);
                if asking.is_empty() {
                    asking.extend(0..nodes);
                }
                self.world.inject(Fault::Restart {
                    node,
                    crash_kind: CrashKind::Kill,
                    down_ms: 100 + self.random.below(4_000),
                });
            }
        }
        self.shared.recorder.lock().asking.clear();
        // With one link of three cut, no node can see that it may stop.
        if self.permits == 0 && self.shared.plan.case == Case::RollingRestart {
            return Err(Violation::new(
                Rule::Stopping,
                "no node got a permit".to_owned(),
            ));
        }
        Ok(())
    }

    /// Stops all nodes, and checks that none is told to wait for a group that has no majority.
    fn shut_down(&mut self) -> Step {
        let mut running = Vec::from_iter(0..self.shared.plan.nodes);
        while !running.is_empty() {
            let node = running[self.random.below(running.len() as u64) as usize];
            self.shared.recorder.lock().asking.insert(node);
            self.wait("the node has an answer", |record, _| {
                record.answers.contains_key(&node)
            })?;
            let answer = self.shared.recorder.lock().answers[&node];
            if let StopAnswer::Wait { group, .. } = answer {
                let machines = self.world.machines();
                let up = BTreeSet::from_iter(running.iter().map(|it| machines[*it].node_id()));
                let membership = read::membership(&machines[node].store());
                let voters = membership.map(|it| it.voters(group)).unwrap_or_default();
                if !voters.is_empty() && 2 * voters.intersection(&up).count() <= voters.len() {
                    let text = format!(
                        "node{} {answer}, although the group has no majority",
                        node + 1
                    );
                    return Err(Violation::new(Rule::Stopping, text));
                }
            }
            self.world.power_off(node, CrashKind::Kill);
            running.retain(|it| *it != node);
        }
        Ok(())
    }

    fn run_until(&mut self, until_ms: u64) -> Step {
        while self.world.now_ms() < until_ms {
            self.world.step()?;
        }
        Ok(())
    }

    fn wait(&mut self, what: &str, condition: impl Fn(&Record, u64) -> bool) -> Step {
        let deadline_ms = self.world.now_ms() + WAIT_MS_MAX;
        while !condition(&self.shared.recorder.lock(), self.world.now_ms()) {
            if self.world.now_ms() >= deadline_ms {
                let text = format!("timed out at {deadline_ms} ms while waiting until {what}");
                return Err(Violation::new(Rule::Liveness, text));
            }
            self.run_until(self.world.now_ms() + CHECK_MS)?;
        }
        Ok(())
    }
}
