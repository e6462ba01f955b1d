//! Simulates backups of one cluster, and the restore of one of them into another cluster.
//!
//! ```text
//!  source cluster, under faults                  target cluster, days later, under faults
//!    workload ───────────────────► history ◄────── old and new clients, then the drain
//!    backups ──► verifier ──► one of them ───────► restore
//!                                     history ──► oracle
//! ```
//!
//! The two clusters run one after the other, each in its own [`World`](crate::world::World). They
//! have different IDs and different numbers of nodes.

mod body;
mod client;
mod cluster;
mod history;
mod keys;
mod oracle;
mod plan;
mod queues;
pub mod schedules;

use std::cell::RefCell;
use std::rc::Rc;

use squorum_types::Random;

use self::cluster::{Cluster, Run};
use self::history::{History, Side};
use self::plan::Plan;
use crate::{Report, Trace};

/// Runs the simulation for one seed.
pub fn run(seed: u64, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let plan = Rc::new(Plan::new(&mut random));
    let history = Rc::new(RefCell::new(History::new(&plan)));
    let cluster = |side| Cluster::new(side, &plan, &history, &trace);
    let mut runs = vec![cluster(Side::Source).run(&mut random, client::source::run)];
    let is_clean = |runs: &[Run]| runs.iter().all(|run| run.violation.is_none());
    if is_clean(&runs) {
        history.borrow_mut().choose_backup(&mut random);
        runs.push(cluster(Side::Target).run(&mut random, client::target::run));
    }

    let history = history.borrow();
    let mut violations = Vec::from_iter(runs.iter().filter_map(|run| run.violation.clone()));
    violations.extend(oracle::check(&history));
    let mut stats = history.stats();
    add_stats(&mut stats, &runs);
    stats.extend(plan.stats());
    let simulated_ms = runs.iter().map(|run| run.simulated_ms).sum();
    Report::new(seed, &trace, simulated_ms, violations, stats)
}

fn add_stats(stats: &mut Vec<(&'static str, u64)>, runs: &[Run]) {
    for (name, count) in runs.iter().flat_map(|run| &run.stats) {
        match stats.iter_mut().find(|(known, _)| known == name) {
            Some((_, total)) => *total += count,
            None => stats.push((name, *count)),
        }
    }
}
