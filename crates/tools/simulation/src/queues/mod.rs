//! Simulates complete nodes, with clients that send and receive messages through every node.

mod client;
pub mod controls;
pub mod conversion;
mod copies;
pub mod damage;
pub mod distance;
mod drain;
mod layout;
mod node;
pub mod partial;
mod plan;
mod push;
pub mod scale;
mod versions;

use std::collections::VecDeque;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use squorum_types::{GroupId, Random};

use self::copies::Copy;
use self::drain::Drain;
use self::layout::Layout;
use self::plan::{DiskLoss, Plan};
use self::push::{Progress, PushRecorder};
use self::versions::Versions;
use crate::client::ClusterHandle;
use crate::history::{History, Published, Recorder};
use crate::oracle::{self, OracleOptions, Rule, Violation};
use crate::replicas::Replicas;
use crate::report::Report;
use crate::world::{NODE_NAMES, World};
use crate::{Trace, members};

/// Number of shards. It is small so that every shard is busy.
const SHARDS: u16 = 3;
/// Maximum time for the cluster to bootstrap and create the queues.
const BOOTSTRAP_MS_MAX: u64 = 20_000;
/// Maximum time for idle replicas to converge.
const CONVERGENCE_MS_MAX: u64 = 10_000;

/// State that is shared between the clients and the simulation driver.
#[derive(Clone, Debug)]
struct Shared {
    plan: Arc<Plan>,
    versions: Versions,
    cluster: ClusterHandle,
    push: PushRecorder,
    /// Set once the queues have been created.
    is_ready: Arc<AtomicBool>,
    /// Set once all faults have been healed. The clients then send a few final messages and drain
    /// the queues.
    is_healed: Arc<AtomicBool>,
    /// Set once all producers have finished.
    is_sent: Arc<AtomicBool>,
    /// Set once every message has been received and deleted. The clients then exit.
    is_drained: Arc<AtomicBool>,
}

impl Deref for Shared {
    type Target = ClusterHandle;

    fn deref(&self) -> &ClusterHandle {
        &self.cluster
    }
}

impl Shared {
    fn new(plan: Plan, seed: u64, trace: Trace) -> Shared {
        let Layout {
            machines,
            bootstrap_nodes,
            ..
        } = plan.layout;
        let recorder = Recorder::new(plan.queues.clone());
        Shared {
            versions: Versions::new(plan.starts_with_old_version, bootstrap_nodes, seed),
            cluster: ClusterHandle::new(machines, bootstrap_nodes, recorder, trace),
            plan: Arc::new(plan),
            push: PushRecorder::default(),
            is_ready: Arc::default(),
            is_healed: Arc::default(),
            is_sent: Arc::default(),
            is_drained: Arc::default(),
        }
    }

    /// Checks the history of the clients.
    fn violations(&self) -> Vec<Violation> {
        let rules = OracleOptions {
            is_drained: self.is_drained.load(Ordering::Relaxed),
            ..self.plan.rules()
        };
        let mut violations = oracle::check(&self.recorder.lock(), &rules);
        violations.extend(push::check(&self.push.lock()));
        violations
    }

    fn stats(&self, world: &World, replicas: &Replicas) -> Vec<(&'static str, u64)> {
        let mut stats = stats(&self.recorder.lock());
        stats.extend(replicas.stats());
        stats.extend(world.stats());
        stats.extend(self.versions.stats());
        stats.push(("lost disks", world.lost_disks()));
        stats.push(("copies of nodes", world.copies()));
        stats
    }
}

/// Runs the simulation for one seed.
pub fn run(seed: u64, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let plan = Plan::new(&mut Random::new(random.next_u64()));
    let shared = Shared::new(plan, random.next_u64(), trace.clone());
    let software = {
        let shared = shared.clone();
        move |machine| node::run(machine, shared.clone())
    };
    let clients = client::run(shared.clone(), random.next_u64());
    let mut world = World::new(&NODE_NAMES, &mut random, trace.clone(), software, clients);
    let mut replicas = Replicas::new((0..=u32::from(SHARDS)).map(GroupId));
    let mut violations = Vec::new();
    let phase = Phase::Bootstrapping;
    if let Err(violation) = drive(phase, &mut world, &mut replicas, &shared, &mut random) {
        violations.push(violation);
    }
    violations.extend(shared.violations());
    replicas.absorb_into(&trace, world.machines());
    let mut stats = shared.stats(&world, &replicas);
    stats.extend(shared.push.lock().stats());
    Report::new(seed, &trace, world.now_ms(), violations, stats)
}

fn stats(history: &History) -> Vec<(&'static str, u64)> {
    let messages = history.messages();
    let acknowledged = messages.values().filter(|m| m.acknowledged_ms().is_some());
    let deleted = messages.values().filter(|m| m.deleted_ms(0).is_some());
    let is_published = |it: &&Published| it.outcome.is_acknowledged();
    vec![
        ("sends", history.sends.len() as u64),
        ("acknowledged", acknowledged.count() as u64),
        (
            "published",
            history.publishes.iter().filter(is_published).count() as u64,
        ),
        ("receives", history.receives.len() as u64),
        (
            "dead letters",
            messages.values().filter(|m| m.was_dead_lettered()).count() as u64,
        ),
        ("deleted", deleted.count() as u64),
        ("unknown receives", history.unknown_receives.len() as u64),
        ("empty receives", history.empty_receives.len() as u64),
        ("counts", history.counts.len() as u64),
    ]
}

/// The current phase of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Bootstrapping,
    Faults { until_ms: u64 },
    Draining(Drain),
    Comparing { since_ms: u64 },
}

fn drive(
    mut phase: Phase,
    world: &mut World,
    replicas: &mut Replicas,
    shared: &Shared,
    random: &mut Random,
) -> Result<(), Violation> {
    let mut losses = VecDeque::new();
    let mut copy = Copy::Done;
    loop {
        let done = world.step()?;
        let now_ms = world.now_ms();
        if let Phase::Faults { .. } = phase {
            lose_disks(world, &mut losses);
            copy = copy.step(world, shared);
        }
        let is_converged = replicas.have_converged(world.machines(), now_ms)?;
        match phase {
            Phase::Comparing { .. } if done && is_converged => return Ok(()),
            Phase::Comparing { since_ms } if now_ms > since_ms + CONVERGENCE_MS_MAX => {
                let text = format!("the replicas have not converged at {now_ms} ms");
                return Err(Violation::new(Rule::Liveness, text));
            }
            Phase::Bootstrapping => {
                phase = next_phase(phase, world, shared, random)?;
                if let Phase::Faults { until_ms } = phase {
                    losses = shared.plan.disk_losses(random, now_ms, until_ms).into();
                    let plan = shared.plan.copy(random, now_ms);
                    copy = plan.map_or(Copy::Done, Copy::Planned);
                }
            }
            _ => phase = next_phase(phase, world, shared, random)?,
        }
    }
}

/// Injects the next planned disk loss, if it is due.
///
/// The cluster cannot survive losing two of its three replicas, so we postpone the disk loss until
/// every member has a full replica.
fn lose_disks(world: &mut World, losses: &mut VecDeque<DiskLoss>) {
    let now_ms = world.now_ms();
    let Some(loss) = losses.front().filter(|loss| loss.at_ms <= now_ms) else {
        return;
    };
    if members::all_store_everything(world.machines()) {
        world.lose_disk(loss.node, loss.down_ms);
        losses.pop_front();
    }
}

fn next_phase(
    phase: Phase,
    world: &mut World,
    shared: &Shared,
    random: &mut Random,
) -> Result<Phase, Violation> {
    let now_ms = world.now_ms();
    let liveness = |text: String| Violation::new(Rule::Liveness, text);
    match phase {
        Phase::Bootstrapping if shared.is_ready.load(Ordering::Relaxed) => {
            let until_ms = now_ms + shared.plan.fault_phase_ms;
            world.plan(shared.plan.faults(random, now_ms, until_ms));
            Ok(Phase::Faults { until_ms })
        }
        Phase::Bootstrapping if now_ms > BOOTSTRAP_MS_MAX => Err(liveness(format!(
            "the cluster has not bootstrapped after {now_ms} ms"
        ))),
        Phase::Faults { until_ms } if now_ms >= until_ms => {
            for node in shared.versions.settle() {
                world.restart(node);
            }
            world.heal();
            shared.is_healed.store(true, Ordering::Relaxed);
            Ok(Phase::Draining(Drain::begin(now_ms)))
        }
        Phase::Draining(mut drain) => Ok(match drain.step(shared, now_ms)? {
            true => Phase::Comparing { since_ms: now_ms },
            false => Phase::Draining(drain),
        }),
        // The push workload can take longer to drain, and its clients have their own time limit.
        Phase::Comparing { .. }
            if shared.plan.push.is_some() && shared.push.lock().progress == Progress::Running =>
        {
            Ok(Phase::Comparing { since_ms: now_ms })
        }
        same => Ok(same),
    }
}
