//! Simulates complete nodes, with clients that send and receive messages through every node.

mod body;
pub(crate) mod call;
mod client;
mod copies;
pub(crate) mod members;
pub(crate) mod node;
pub(crate) mod plan;
mod push;
mod redrive;
mod versions;

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use squorum_types::{GroupId, Random};

use self::call::Call;
use self::copies::Copy;
use self::plan::{DiskLoss, Plan};
use self::push::{Progress, PushRecorder};
use self::versions::Versions;
use crate::Trace;
use crate::endpoint::Endpoint;
use crate::history::{History, Published, Recorder, SendOutcome};
use crate::oracle::{self, OracleOptions, Rule, Violation};
use crate::replicas::Replicas;
use crate::report::Report;
use crate::trace::event;
use crate::world::{NODE_NAMES, World};

/// Number of shards. It is small so that every shard is busy.
const SHARDS: u16 = 3;
/// Maximum time for the cluster to bootstrap and create the queues.
const BOOTSTRAP_MS_MAX: u64 = 20_000;
/// At the end of a run, the clients drain the queues. We consider them stuck if they make no
/// progress for this long plus the longest visibility timeout.
const DELIVERY_MS_MAX: u64 = 10_000;
/// The maximum total time for draining the queues, as a multiple of the time that is allowed
/// without any progress.
const DRAIN_LIMITS_MAX: u64 = 5;
/// Time for which the queues must stay empty before they are considered drained.
const EMPTY_MS: u64 = 2_000;
const DRAINED_INTERVAL_MS: u64 = 100;
/// Maximum time for idle replicas to converge.
const CONVERGENCE_MS_MAX: u64 = 10_000;

/// State that is shared between the clients and the simulation driver.
#[derive(Clone, Debug)]
struct Shared {
    plan: Arc<Plan>,
    versions: Versions,
    endpoints: [Endpoint<Call>; 3],
    recorder: Recorder,
    push: PushRecorder,
    trace: Trace,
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

/// Runs the simulation for one seed.
pub fn run(seed: u64, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let plan = Arc::new(Plan::new(&mut Random::new(random.next_u64())));
    let shared = Shared {
        plan: Arc::clone(&plan),
        versions: Versions::new(plan.starts_with_old_version, random.next_u64()),
        endpoints: Default::default(),
        recorder: Recorder::default(),
        push: PushRecorder::default(),
        trace: trace.clone(),
        is_ready: Arc::default(),
        is_healed: Arc::default(),
        is_sent: Arc::default(),
        is_drained: Arc::default(),
    };
    let software = {
        let shared = shared.clone();
        move |machine| node::run(machine, shared.clone())
    };
    let clients = client::run(shared.clone(), random.next_u64());
    let mut world = World::new(&NODE_NAMES, &mut random, trace.clone(), software, clients);
    let mut replicas = Replicas::new((0..=u32::from(SHARDS)).map(GroupId));
    let mut violations = Vec::new();
    if let Err(violation) = drive(&mut world, &mut replicas, &shared, &mut random) {
        violations.push(violation);
    }
    let history = shared.recorder.history();
    let rules = OracleOptions {
        is_drained: shared.is_drained.load(Ordering::Relaxed),
        ..plan.rules()
    };
    violations.extend(oracle::check(&history, &rules));
    violations.extend(push::check(&shared.push.lock()));
    replicas.absorb_into(&trace, world.machines());
    let mut stats = stats(&history);
    stats.extend(shared.push.lock().stats());
    stats.extend(replicas.stats());
    stats.extend(world.stats());
    stats.extend(shared.versions.stats());
    stats.push(("lost disks", world.lost_disks()));
    stats.push(("copies of nodes", world.copies()));
    Report::new(seed, &trace, world.now_ms(), violations, stats)
}

fn stats(history: &History) -> Vec<(&'static str, u64)> {
    let messages = history.messages();
    let acknowledged = messages.values().filter(|m| m.acknowledged_ms().is_some());
    let deleted = messages.values().filter(|m| m.deleted_ms(0).is_some());
    let is_published = |it: &&Published| matches!(it.outcome, SendOutcome::Acknowledged { .. });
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

/// The progress of draining the queues.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Drain {
    since_ms: u64,
    /// The smallest backlog that we have seen so far. `stuck_since_ms` is the time at which this
    /// value last decreased.
    left: usize,
    stuck_since_ms: u64,
    empty_since_ms: Option<u64>,
}

impl Drain {
    fn begin(now_ms: u64) -> Drain {
        Drain {
            since_ms: now_ms,
            left: usize::MAX,
            stuck_since_ms: now_ms,
            empty_since_ms: None,
        }
    }

    fn observe(&mut self, left: usize, is_empty: bool, now_ms: u64) {
        if left < self.left {
            (self.left, self.stuck_since_ms) = (left, now_ms);
        }
        self.empty_since_ms = is_empty.then(|| self.empty_since_ms.unwrap_or(now_ms));
    }

    /// Returns `true` if draining has stalled or is taking too long overall. Slow clients need time
    /// to clear the backlog, but they must make steady progress.
    fn is_stuck(&self, now_ms: u64, limit_ms: u64) -> bool {
        let is_stuck = now_ms > self.stuck_since_ms + limit_ms;
        let is_endless = now_ms > self.since_ms + DRAIN_LIMITS_MAX * limit_ms;
        self.empty_since_ms.is_none() && (is_stuck || is_endless)
    }
}

fn drive(
    world: &mut World,
    replicas: &mut Replicas,
    shared: &Shared,
    random: &mut Random,
) -> Result<(), Violation> {
    let mut phase = Phase::Bootstrapping;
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
    if members::are_all_active(world.machines()) {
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
        Phase::Draining(mut drain) if now_ms.is_multiple_of(DRAINED_INTERVAL_MS) => {
            let left = undelivered(shared);
            let is_empty = left.is_empty() && shared.is_sent.load(Ordering::Relaxed);
            let limit_ms = DELIVERY_MS_MAX + shared.plan.visibility_timeout_ms_max();
            drain.observe(left.len(), is_empty, now_ms);
            if drain.is_stuck(now_ms, limit_ms) {
                let text = format!(
                    "{} ms after all faults were healed, {}",
                    now_ms - drain.since_ms,
                    describe(&left)
                );
                return Err(liveness(text));
            }
            let empty_since_ms = drain.empty_since_ms;
            if empty_since_ms.is_some_and(|at_ms| now_ms > at_ms + EMPTY_MS) {
                event!(shared.trace, now_ms, "the queues are empty");
                shared.is_drained.store(true, Ordering::Relaxed);
                return Ok(Phase::Comparing { since_ms: now_ms });
            }
            Ok(Phase::Draining(drain))
        }
        // The push workload can take longer to drain, and its clients have their own time limit.
        Phase::Comparing { .. }
            if shared.plan.push.is_some() && shared.push.lock().progress == Progress::Running =>
        {
            Ok(Phase::Comparing { since_ms: now_ms })
        }
        same => Ok(same),
    }
}

/// Returns the queue and tag of every message that is known to exist and has not been deleted.
fn undelivered(shared: &Shared) -> Vec<(usize, u64)> {
    shared.recorder.read(|history| {
        let messages = history.messages();
        let left = messages.iter().filter(|(_, message)| {
            message.existed_ms().is_some() && message.may_be_deleted_ms().is_none()
        });
        let left = left
            .map(|(key, _)| *key)
            .chain(oracle::topics::missing_copies(history, &messages));
        left.map(|(queue, tag)| (queue, tag.0)).collect()
    })
}

fn describe(left: &[(usize, u64)]) -> String {
    if left.is_empty() {
        return "some nodes still do not accept messages for every queue".to_owned();
    }
    let shown = &left[..left.len().min(8)];
    format!("{} messages have not been delivered: {shown:?}", left.len())
}
