//! Simulates the consensus layer on its own, using the real write-ahead log, transport and
//! snapshots.
//!
//! Each three-node Raft group replicates a *ledger*, which is a simple state machine for tests. A
//! ledger stores every entry as a separate row and keeps a running digest of all entries, so any
//! replication error shows up in its state.

mod checker;
mod client;
mod node;

use std::sync::Arc;

use parking_lot::Mutex;
use squorum_consensus::testing::Outcome;
use squorum_types::{GroupId, Random};
use tokio::sync::oneshot;

use crate::Trace;
use crate::endpoint::Endpoint;
use crate::oracle::{Rule, Violation};
use crate::replicas::Replicas;
use crate::report::Report;
use crate::trace::event;
use crate::world::{self, Fault, LinkFault, NODE_NAMES, World};

const GROUPS: [GroupId; 2] = [GroupId(1), GroupId(2)];
/// Delay before the first fault, which gives the groups time to elect leaders.
const QUIET_MS: u64 = 500;
/// Maximum time for the replicas to converge after all faults have been healed.
const HEALING_MS_MAX: u64 = 10_000;
/// One of this many seeds ends by slowing down the links of a leader.
const SLOW_LEADER_INTERVAL: u64 = 4;

/// A request from a client to a node.
#[derive(Debug)]
enum Call {
    Propose {
        group: usize,
        number: u64,
        respond: oneshot::Sender<Result<Outcome, LedgerError>>,
    },
    /// Asks for the node's applied index. The response is `None` if the node is not currently
    /// allowed to serve reads from its local state.
    ReadLocally {
        group: usize,
        respond: oneshot::Sender<Option<u64>>,
    },
    /// Asks the node to confirm its leadership with a quorum and return the read index.
    ReadByQuorum {
        group: usize,
        respond: oneshot::Sender<Option<u64>>,
    },
    Transfer {
        group: usize,
        to: usize,
        respond: oneshot::Sender<()>,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LedgerError {
    /// The entry was not appended to any log and never will be.
    NotAppended,
    Unknown,
}

/// All client operations of one run.
#[derive(Clone, Debug, Default)]
struct LedgerHistory {
    proposals: Vec<Proposed>,
    reads: Vec<Read>,
}

#[derive(Clone, Copy, Debug)]
struct Proposed {
    group: usize,
    number: u64,
    began_ms: u64,
    ended_ms: u64,
    result: Result<Outcome, LedgerError>,
}

#[derive(Clone, Copy, Debug)]
struct Read {
    group: usize,
    began_ms: u64,
    ended_ms: u64,
    index: u64,
    is_local: bool,
}

/// State that is shared between the clients and the simulation driver.
#[derive(Clone, Debug, Default)]
struct Shared {
    endpoints: [Endpoint<Call>; 3],
    ledgers: Arc<Mutex<LedgerHistory>>,
    /// Set when all faults have been healed. Each client then commits one more entry to every group
    /// and exits.
    is_healed: Arc<std::sync::atomic::AtomicBool>,
    /// A leader whose links the driver is to slow down.
    slow_leader: Arc<Mutex<Option<usize>>>,
}

/// Runs the simulation for one seed.
pub fn run(seed: u64, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let shared = Shared::default();
    let mut planning = Random::new(random.next_u64());
    let faults_until_ms = QUIET_MS + world::fault_phase_ms(&mut planning);
    let nodes = NODE_NAMES.len();
    let mut faults = world::plan(&mut planning, nodes, QUIET_MS, faults_until_ms);
    world::add_snapshot_power_cuts(&mut planning, &mut faults);
    let software = {
        let shared = shared.clone();
        move |machine| node::run(machine, shared.clone())
    };
    let slows_leader = seed % SLOW_LEADER_INTERVAL == SLOW_LEADER_INTERVAL - 1;
    let clients = client::run(
        shared.clone(),
        random.next_u64(),
        slows_leader,
        trace.clone(),
    );
    let mut world = World::new(&NODE_NAMES, &mut random, trace.clone(), software, clients);
    world.plan(faults);
    let mut replicas = Replicas::new(GROUPS);
    let mut violations = Vec::new();
    if let Err(violation) = drive(
        &mut world,
        &mut replicas,
        &shared,
        faults_until_ms,
        &mut random,
    ) {
        violations.push(violation);
    }
    let ledgers = shared.ledgers.lock().clone();
    if violations.is_empty() {
        violations = checker::check(&ledgers, world.machines());
    }
    let acknowledged = ledgers.proposals.iter().filter(|p| p.result.is_ok());
    let mut stats = vec![
        ("proposals", ledgers.proposals.len() as u64),
        ("acknowledged", acknowledged.count() as u64),
        ("reads", ledgers.reads.len() as u64),
    ];
    stats.extend(replicas.stats());
    stats.extend(world.stats());
    replicas.absorb_into(&trace, world.machines());
    Report::new(seed, &trace, world.now_ms(), violations, stats)
}

fn drive(
    world: &mut World,
    replicas: &mut Replicas,
    shared: &Shared,
    faults_until_ms: u64,
    random: &mut Random,
) -> Result<(), Violation> {
    let (mut healed_ms, mut is_slow) = (None, false);
    loop {
        let done = world.step()?;
        let now_ms = world.now_ms();
        if now_ms >= faults_until_ms && healed_ms.is_none() {
            world.heal();
            shared
                .is_healed
                .store(true, std::sync::atomic::Ordering::Relaxed);
            healed_ms = Some(now_ms);
        }
        if let Some(node) = shared.slow_leader.lock().take() {
            // The leader loses its lease, but its heartbeats still prevent an election.
            let latency_ms = 92 + random.below(25);
            let (kind, for_ms) = (LinkFault::Slow { latency_ms }, 2 * HEALING_MS_MAX);
            world.inject(Fault::Isolate { node, kind, for_ms });
            (healed_ms, is_slow) = (Some(now_ms), true);
        }
        // Check for convergence again on every step instead of remembering an earlier result. The
        // replicas must agree after the last entry has been committed, not just at some earlier
        // point.
        let is_converged = replicas.have_converged(world.machines(), now_ms)?;
        if done && is_converged {
            return Ok(());
        }
        if healed_ms.is_some_and(|at_ms| now_ms > at_ms + HEALING_MS_MAX) {
            let what = match (done, is_slow) {
                (true, _) => "the replicas have not converged",
                (false, true) => "a leader without a lease has not been replaced",
                (false, false) => "some clients still cannot commit an entry to every group",
            };
            let text = format!("at {now_ms} ms, {what}");
            return Err(Violation::new(Rule::Liveness, text));
        }
    }
}

/// Returns the payload of the entry with the given number. Payloads are unique and vary in length.
fn entry(number: u64) -> bytes::Bytes {
    let mut body = number.to_le_bytes().to_vec();
    body.resize(8 + (number % 4_001) as usize, number as u8);
    body.into()
}

/// Records a client event in the trace.
fn record_event(trace: &Trace, at_ms: u64, what: std::fmt::Arguments<'_>) {
    event!(trace, at_ms, "client: {what}");
}
