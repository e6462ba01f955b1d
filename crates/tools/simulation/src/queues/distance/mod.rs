//! Checks that a request takes one round trip at a leader and two elsewhere, and that polls keep the
//! order of a backlog that is spread over distant partitions.
//!
//! Work takes no simulated time, so a request that takes longer has waited for another one. No faults
//! are injected.

mod clients;

use std::collections::BTreeMap;
use std::future::pending;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_host::Node;
use squorum_node::NodeOptions;
use squorum_types::{Random, TimeLimits};

use self::clients::{Clients, sleep_until};
use crate::Trace;
use crate::history::Tag;
use crate::machine::Machine;
use crate::node::{self, start_process};
use crate::oracle::{Rule, Violation};
use crate::report::Report;
use crate::trace::event;
use crate::world::{Fault, LinkFault, SimDialer, World, node_names};

const NODES: usize = 3;
/// Eight shards do not divide evenly among the nodes, so consecutive ones may have the same leader.
const SHARDS: u16 = 8;
/// Large enough for an entry with the maximum number of commands.
const SEGMENT_BYTES: u64 = 1 << 20;
/// The clients start once the leaders are balanced, and are measured once the pacers have adapted.
const START_MS: u64 = 30_000;
const MEASURE_MS: u64 = START_MS + 3_000;
const END_MS: u64 = MEASURE_MS + 6_000;
/// A burst of requests follows, which is larger than the window of a session.
const BURST_END_MS: u64 = END_MS + 2_000;
/// A shard that is this busy would have its queues widened.
const SATURATED_PERCENT: u32 = 50;
/// A message must not be delivered before one that is this much older.
const OVERTAKING_MS_MAX: u64 = 1_000;

/// The longest path that a request may take, with its limit in tenths of a round trip.
#[derive(Clone, Copy, Debug)]
enum Path {
    AtLeader = 13,
    Forwarded = 25,
}

#[derive(Debug)]
struct Request {
    name: &'static str,
    node: usize,
    path: Path,
    began_ms: u64,
    took_ms: u64,
}

#[derive(Debug, Default)]
struct Record {
    requests: Vec<Request>,
    failure: Option<String>,
    /// The messages of the standard queue that have not been delivered, and when they were sent.
    backlog: BTreeMap<Tag, u64>,
    overtaking_ms: u64,
    last_tag: u64,
    busy_percent: u32,
    finished_nodes: usize,
}

/// Runs the simulation for one seed.
pub fn run(seed: u64, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let (latency_ms, record) = (38 + random.below(6), Arc::<Mutex<Record>>::default());
    let shared = Arc::clone(&record);
    let software = move |machine| run_node(machine, seed, Arc::clone(&shared));
    let mut world = World::new(
        node_names(NODES),
        &mut random,
        trace.clone(),
        software,
        pending(),
    );
    for (from, to) in [(0, 1), (0, 2), (1, 2)] {
        let (kind, for_ms) = (LinkFault::Slow { latency_ms }, BURST_END_MS);
        world.inject(Fault::Link {
            from,
            to,
            kind,
            for_ms,
        });
    }
    let mut violations = Vec::new();
    while world.now_ms() < BURST_END_MS && violations.is_empty() {
        violations.extend(world.step().err());
    }
    let record = record.lock();
    for request in &record.requests {
        event!(trace, request.began_ms, "{request:?}");
    }
    violations.extend(check(&record, 2 * latency_ms).err());
    let stats = vec![
        ("requests", record.requests.len() as u64),
        ("overtaking ms", record.overtaking_ms),
        ("busy percent", record.busy_percent.into()),
    ];
    Report::new(seed, &trace, world.now_ms(), violations, stats)
}

async fn run_node(machine: Machine, seed: u64, record: Arc<Mutex<Record>>) -> turmoil::Result {
    let options = NodeOptions {
        name: machine.name.to_owned(),
        shard_count: SHARDS,
        // With the default, the lease of an idle leader lapses between heartbeats at this distance.
        time_limits: TimeLimits::new(200).expect("the round trip is within the range"),
        ..node::options(&machine, NODES, SHARDS)
    };
    machine.make_syncs_steady();
    let process = machine.boot_with_segments(SEGMENT_BYTES)?;
    let node = start_process(&machine, process, options, SimDialer::default()).await?;
    let clients = Clients {
        gateway: node.gateway(),
        node: machine.number(),
        record: &record,
    };
    let (result, ()) = futures::join!(clients.run(seed), record_load(&node, &record));
    match result {
        Ok(()) => record.lock().finished_nodes += 1,
        Err(error) => record.lock().failure = Some(error.to_string()),
    }
    pending().await
}

async fn record_load(node: &Node, record: &Mutex<Record>) {
    sleep_until(END_MS).await;
    let view = &node.members.view;
    let mut record = record.lock();
    for report in view.alive().into_iter().filter_map(|it| view.report(it)) {
        let percents = report.load.iter().map(|it| it.busy_percent);
        record.busy_percent = percents.fold(record.busy_percent, u32::max);
    }
}

fn check(record: &Record, round_trip_ms: u64) -> Result<(), Violation> {
    if let Some(error) = &record.failure {
        return Err(Violation::new(Rule::Interrupted, error.clone()));
    }
    if record.overtaking_ms > OVERTAKING_MS_MAX {
        let text = format!(
            "a message overtook one that was {} ms older",
            record.overtaking_ms
        );
        return Err(Violation::new(Rule::Overtaken, text));
    }
    let mut measured = record
        .requests
        .iter()
        .filter(|it| it.began_ms >= MEASURE_MS);
    let limit_ms = |it: &Request| round_trip_ms * it.path as u64 / 10;
    let text = match measured.find(|it| it.took_ms > limit_ms(it)) {
        Some(slow) => format!(
            "a {} on node{} at {} ms took {} ms, with a round trip of {round_trip_ms} ms",
            slow.name,
            slow.node + 1,
            slow.began_ms,
            slow.took_ms
        ),
        None if record.finished_nodes < NODES => "the clients did not finish".to_owned(),
        None if record.busy_percent >= SATURATED_PERCENT => {
            "a shard counts the time on the wire as load".to_owned()
        }
        None => return Ok(()),
    };
    Err(Violation::new(Rule::Latency, text))
}
