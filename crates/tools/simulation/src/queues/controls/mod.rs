//! Checks the delivery controls of one queue against the entries that its shards commit.
//!
//! A run fills the three partitions of a standard or FIFO queue and then sets a limit. While faults
//! are injected, an operator keeps changing the controls and purging the queue. The last limits stay
//! in place after the faults have ended, and the queue must drain under them.

mod checker;
mod clients;
mod replay;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_node::{CheckpointOptions, NodeOptions};
use squorum_types::controls::Control;
use squorum_types::{GroupId, MessageId, Random};

use self::checker::Checker;
use self::clients::Clients;
use self::replay::Replay;
use super::SHARDS;
use crate::Trace;
use crate::machine::Machine;
use crate::node::{self, start_process};
use crate::oracle::{Rule, Violation};
use crate::replicas::Replicas;
use crate::report::Report;
use crate::trace::event;
use crate::world::{self, NODE_NAMES, SimDialer, World};

/// Every shard stores one partition of the queue.
const PARTITIONS: usize = SHARDS as usize;
/// Maximum duration of a stage. It is shorter than a long poll, so a missed wakeup is a violation.
const STAGE_MS_MAX: u64 = 15_000;
/// The logs retain enough entries for the replay to read them, but too few for a node that restarts.
const CHECKPOINTS: CheckpointOptions = CheckpointOptions {
    log_bytes: 16 << 10,
    interval: Duration::from_secs(1),
    log_bytes_kept: 4 << 10,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// Producers create a backlog in every partition.
    Filling,
    /// The operator limits the deliveries.
    Limiting,
    Faults {
        until_ms: u64,
    },
    /// Producers keep the first partition busy until the messages of earlier stages have been deleted.
    Competing {
        sent_before: u64,
    },
    /// The queue must accept another send, which shows that the faults have not leaked its space.
    Probing {
        sent_before: u64,
    },
    Draining,
    Done,
}

/// The state that the driver shares with the clients on all nodes.
struct Shared {
    stage: Stage,
    replay: Replay,
    checker: Checker,
    acknowledged: BTreeSet<MessageId>,
    /// The changes whose requests have not succeeded. They may still take effect at any time.
    unconfirmed: Vec<(Control, Option<String>)>,
    /// The time until which the operator on some node is busy or resting.
    operator_due_ms: u64,
}

/// Runs the simulation for one seed. Odd seeds use a FIFO queue.
pub fn run(seed: u64, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let shared = Arc::new(Mutex::new(Shared {
        stage: Stage::Filling,
        replay: Replay::new(trace.clone()),
        checker: Checker::default(),
        acknowledged: BTreeSet::new(),
        unconfirmed: Vec::new(),
        operator_due_ms: 0,
    }));
    let software = {
        let shared = Arc::clone(&shared);
        move |machine| run_node(machine, seed % 2 == 1, Arc::clone(&shared))
    };
    let mut world = World::new(&NODE_NAMES, &mut random, trace.clone(), software, pending());
    shared.lock().replay.machines = world.machines().to_vec();
    let mut replicas = Replicas::new((0..=u32::from(SHARDS)).map(GroupId));
    let driven = drive(&mut world, &mut replicas, &shared, &mut random, &trace);
    let shared = &mut *shared.lock();
    shared.checker.check_rates();
    let mut violations = std::mem::take(&mut shared.checker.violations);
    let verify = |()| shared.replay.verify(&shared.acknowledged);
    violations.extend(driven.and_then(verify).err());
    let mut stats = Vec::from_iter(shared.checker.stats.clone());
    stats.extend(replicas.stats().into_iter().chain(world.stats()));
    Report::new(seed, &trace, world.now_ms(), violations, stats)
}

fn drive(
    world: &mut World,
    replicas: &mut Replicas,
    shared: &Mutex<Shared>,
    random: &mut Random,
    trace: &Trace,
) -> Result<(), Violation> {
    let mut since_ms = 0;
    loop {
        world.step()?;
        let (now_ms, shared) = (world.now_ms(), &mut *shared.lock());
        replicas.have_converged(world.machines(), now_ms)?;
        shared.replay.catch_up(&mut shared.checker, now_ms);
        if shared.stage == Stage::Done || !shared.checker.violations.is_empty() {
            return Ok(());
        }
        if let Some(stage) = next_stage(shared.stage, &shared.checker, world, random) {
            event!(trace, now_ms, "{stage:?}");
            (shared.stage, since_ms) = (stage, now_ms);
        } else if now_ms > since_ms + STAGE_MS_MAX {
            let (stage, stored) = (shared.stage, shared.checker.stored());
            let text = format!("{stage:?} has not ended, and the partitions store {stored:?}");
            return Err(Violation::new(Rule::Liveness, text));
        }
    }
}

/// Starts and returns the next stage if `stage` is over.
fn next_stage(
    stage: Stage,
    checker: &Checker,
    world: &mut World,
    random: &mut Random,
) -> Option<Stage> {
    let (now_ms, sent) = (world.now_ms(), checker.sent);
    Some(match stage {
        Stage::Filling if !checker.stored().contains(&0) => Stage::Limiting,
        Stage::Limiting if checker.controls().any(|it| it.limits.limits_deliveries()) => {
            let until_ms = now_ms + 1_000 + random.below(2_000);
            world.plan(world::plan(random, NODE_NAMES.len(), now_ms, until_ms));
            Stage::Faults { until_ms }
        }
        Stage::Faults { until_ms } if now_ms >= until_ms => {
            world.heal();
            Stage::Competing { sent_before: sent }
        }
        Stage::Competing { sent_before } if !checker.stores_any_of_first(sent_before) => {
            Stage::Probing { sent_before: sent }
        }
        Stage::Probing { sent_before } if sent > sent_before => Stage::Draining,
        Stage::Draining if checker.stored() == [0; PARTITIONS] => Stage::Done,
        _ => return None,
    })
}

async fn run_node(machine: Machine, is_fifo: bool, shared: Arc<Mutex<Shared>>) -> turmoil::Result {
    let options = NodeOptions {
        checkpoint: CHECKPOINTS,
        immediate_recreate_and_purge: true,
        ..node::options(&machine, NODE_NAMES.len(), SHARDS)
    };
    let mut process = machine.boot()?;
    let random = Random::new(process.random.next_u64());
    shared.lock().replay.logs[machine.number()] = Some(process.log.clone());
    let node = start_process(&machine, process, options, SimDialer::default()).await?;
    Clients::run(node.gateway(), machine.number(), is_fifo, &shared, random).await;
    Ok(())
}
