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

pub(crate) mod cluster;
mod keys;
mod operator;
pub(crate) mod plan;
pub(crate) mod queues;
mod record;
mod workload;

use std::rc::Rc;

use squorum_types::Random;

use self::cluster::{Cluster, Clusters};
use self::plan::Plan;
use self::queues::FAILING;
use crate::history::History;
use crate::oracle::restored::Restore;
use crate::oracle::{OracleOptions, Violation};
use crate::{Report, Trace};

pub(crate) type Client = crate::client::Client<Rc<Cluster>>;

/// Runs the simulation for one seed.
pub fn run(seed: u64, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let plan = Plan::new(&mut random);
    let mut clusters = Clusters::new(queues::of_source(&plan), trace);
    clusters.run(&plan, None, &mut random, workload::source::run);
    if clusters.is_clean() {
        clusters.record.borrow_mut().choose_backup(&mut random);
        clusters.run(&plan, None, &mut random, workload::target::run);
    }
    let (history, record) = (clusters.recorder.lock(), clusters.record.borrow());
    let violations = match &record.restore {
        Some(restore) => check(restore, &history, record.is_drained),
        None => history.violations.clone(),
    };
    let mut stats = vec![
        ("sends", history.sends.len() as u64),
        ("receives", history.receives.len() as u64),
    ];
    stats.extend(record.stats().into_iter().chain(plan.stats()));
    clusters.report(seed, violations, stats)
}

fn check(restore: &Restore, history: &History, is_drained: bool) -> Vec<Violation> {
    let options = OracleOptions {
        is_drained,
        redriven_queue: Some(FAILING),
        // A receive around the time of the backup counts, although it is not part of the history.
        counts_unconfirmed_receives: true,
        ..OracleOptions::WITH_CLOCK_STEPS
    };
    restore.check(history, &options)
}
