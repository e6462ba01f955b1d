//! The command-line interface of the simulation. It runs a single seed in this process, or many
//! seeds in child processes.

mod campaign;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::builder::RangedU64ValueParser;
use clap::{Parser, ValueEnum};
use rand::SeedableRng;
use rand::rngs::StdRng;
use squorum_simulation::oracle::Rule;
use squorum_simulation::queues::{controls, conversion, damage, distance, partial, scale};
use squorum_simulation::world::MACHINES_MAX;
use squorum_simulation::{Trace, assertions, backups, ledger, queues, schedules, threads};
use tracing_subscriber::EnvFilter;

use self::campaign::{Campaign, Seeds, idle_traffic, regressions};

/// Run deterministic simulations of a cluster. The same seed always produces the same run.
#[derive(Debug, Parser)]
struct Arguments {
    /// Run a single seed in this process
    #[arg(long, conflicts_with = "seeds")]
    seed: Option<u64>,
    /// Run a range of seeds (A..B, excluding B), each in its own process
    #[arg(long)]
    seeds: Option<Seeds>,
    /// Layer to simulate
    #[arg(long, default_value = "queues")]
    layer: Layer,
    /// Number of nodes in the scale and idle layers, from 5 to 50
    #[arg(long, value_parser = RangedU64ValueParser::<usize>::new().range(5..=MACHINES_MAX as u64))]
    nodes: Option<usize>,
    /// Measure the idle traffic of 25 and 50 nodes, and fail if it grows more than 2.5 times
    #[arg(long, exclusive = true)]
    idle_traffic: bool,
    /// Print every event in the run
    #[arg(long)]
    trace: bool,
    /// Number of seeds to run in parallel
    #[arg(long, default_value_t = 2)]
    parallel: usize,
    /// Number of seeds to run a second time to check that their traces match
    #[arg(long, default_value_t = 0, requires = "seeds")]
    replays: usize,
    /// Also run the seeds that this file lists for the layer
    #[arg(long, requires = "seeds")]
    regressions: Option<PathBuf>,
    /// Run seeds until one violates this rule, and fail if none does (for testing planted bugs)
    #[arg(long, requires = "seeds", conflicts_with = "replays")]
    expect: Option<Rule>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Layer {
    /// Only the consensus layer, with a test state machine
    Groups,
    /// Complete nodes with queue clients
    Queues,
    /// Backups of one cluster, and a restore into another
    Backups,
    /// Clusters with more nodes than replicas, which grow, shrink and rebalance
    Scale,
    /// Consumers on one node that keep a backlog while old messages wait in other partitions
    Backlog,
    /// Slow nodes, cut links, long round trips and stop permits
    Partial,
    /// Damaged message bodies, logs and tables
    Damage,
    /// The latency of requests and the order of messages, with distance between the nodes
    Distance,
    /// The limits, pauses and retry delays of a queue with several partitions
    Controls,
    /// Schedules through updates, deletes, clock steps and restores
    Schedules,
    /// The conversion of a cluster of an earlier release, while one member is cut off
    Conversion,
    /// The traffic between the nodes of a cluster without clients
    Idle,
}

impl Layer {
    fn name(self) -> &'static str {
        match self {
            Layer::Groups => "groups",
            Layer::Queues => "queues",
            Layer::Backups => "backups",
            Layer::Scale => "scale",
            Layer::Backlog => "backlog",
            Layer::Partial => "partial",
            Layer::Damage => "damage",
            Layer::Distance => "distance",
            Layer::Controls => "controls",
            Layer::Schedules => "schedules",
            Layer::Conversion => "conversion",
            Layer::Idle => "idle",
        }
    }
}

fn main() -> ExitCode {
    match simulate() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // Omit the backtrace, which is not useful here and would scroll the failed seeds off
            // the screen.
            eprintln!("{error:#}");
            ExitCode::FAILURE
        }
    }
}

fn simulate() -> anyhow::Result<()> {
    let arguments = Arguments::parse();
    if arguments.idle_traffic {
        return idle_traffic::compare();
    }
    anyhow::ensure!(
        arguments.nodes.is_none() || matches!(arguments.layer, Layer::Scale | Layer::Idle),
        "--nodes applies only to the scale and idle layers"
    );
    match (arguments.seed, &arguments.seeds) {
        (Some(seed), _) => run(seed, &arguments),
        (None, Some(seeds)) => run_many(seeds, &arguments),
        (None, None) => anyhow::bail!("either --seed or --seeds is required"),
    }
}

fn run_many(seeds: &Seeds, arguments: &Arguments) -> anyhow::Result<()> {
    let layer = arguments.layer.name();
    let mut seeds: Vec<u64> = seeds.iter().collect();
    if let Some(path) = &arguments.regressions {
        seeds.extend(regressions(path, layer)?);
    }
    seeds.sort_unstable();
    seeds.dedup();
    let campaign = Campaign {
        seeds,
        layer,
        nodes: arguments.nodes,
        parallel: arguments.parallel,
    };
    match arguments.expect {
        Some(rule) => campaign.expect(&rule.to_string()),
        None => campaign.run(arguments.replays),
    }
}

/// Runs one seed in this process. The run is deterministic only if the process has not run anything
/// else.
fn run(seed: u64, arguments: &Arguments) -> anyhow::Result<()> {
    // Seed every source of randomness that would normally come from the kernel. This affects hash
    // maps, election timeouts, and the order in which Tokio polls the branches of `select!`.
    mad_turmoil::rand::set_rng(StdRng::seed_from_u64(seed));
    let _clocks = mad_turmoil::time::SimClocksGuard::init();
    tracing_subscriber::fmt()
        .with_env_filter(EnvFilter::from_default_env())
        .with_ansi(false)
        .with_writer(std::io::stderr)
        .init();
    let trace = Trace::new(arguments.trace);
    assertions::watch(seed, trace.clone());
    let mut report = match arguments.layer {
        Layer::Groups => ledger::run(seed, trace),
        Layer::Queues => queues::run(seed, trace),
        Layer::Backups => backups::run(seed, trace),
        Layer::Scale => scale::run(seed, arguments.nodes, trace),
        Layer::Backlog => scale::backlog::run(seed, trace),
        Layer::Partial => partial::run(seed, trace),
        Layer::Damage => damage::run(seed, trace),
        Layer::Distance => distance::run(seed, trace),
        Layer::Controls => controls::run(seed, trace),
        Layer::Schedules => schedules::run(seed, trace),
        Layer::Conversion => conversion::run(seed, trace),
        Layer::Idle => scale::idle::run(seed, arguments.nodes.unwrap_or(MACHINES_MAX), trace),
    };
    report.violations.extend(threads::violation());
    println!("{report}");
    if !report.violations.is_empty() {
        std::process::exit(1);
    }
    Ok(())
}
