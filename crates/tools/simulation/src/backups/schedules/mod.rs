//! Checks that every run of a schedule is enqueued exactly once.
//!
//! Clients create, update and delete schedules while faults are injected and the clocks of the whole
//! cluster are stepped. The layer uses the clusters of the `backups` layer, and every fourth seed
//! continues in a second cluster that is restored from a backup.
//!
//! Nothing consumes the runs until a cluster's work is over. A backup therefore contains every earlier
//! run, and the same checks apply to the queues of both clusters.

mod checker;
pub(super) mod model;
mod targets;

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_types::Random;

use self::model::{FarStep, MINUTE_MS, Model, QUEUES, SharedModel, WallClock};
use self::targets::SimTargets;
use super::cluster::{Cluster, StartHook};
use super::history::{History, Side};
use super::plan::{DAY_MS, NAMES, Plan};
use super::queues::Queue;
use super::{add_stats, client};
use crate::{Report, Trace, runner};

/// Runs the simulation for one seed.
pub fn run(seed: u64, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let mut plan = Plan::new(&mut random);
    plan.source.names = &NAMES[..3];
    plan.source.later_ms = DAY_MS + random.below(MINUTE_MS);
    plan.target.names = &NAMES[..plan.target.names.len().min(3)];
    for cluster in [&mut plan.source, &mut plan.target] {
        cluster.fault_phase_ms = cluster.fault_phase_ms * 3 / 4;
    }
    // The clients have their own time limits, which include the wait after a large clock step.
    (plan.source.healed_ms_max, plan.target.healed_ms_max) = (9 * MINUTE_MS, 9 * MINUTE_MS);
    let far_step = match seed % 100 {
        // Simulating the five minutes of the wait costs as much as 15 other seeds.
        99 => Some(FarStep::Forward),
        number if number % 10 == 4 => Some(FarStep::Back),
        number if number % 10 == 7 => Some(FarStep::Corrected),
        _ => None,
    };
    let model = Model::new(
        WallClock::new(plan.source.later_ms),
        far_step,
        random.next_u64(),
    );
    let model = Arc::new(Mutex::new(model));
    let history = Rc::new(RefCell::new(History::new(&plan)));
    history.borrow_mut().queues = QUEUES.map(Queue::new).into();
    let restores = seed % 4 == 3;
    let mut run = |side, plan: &Plan| {
        let cluster = Cluster::new(side, &Rc::new(plan.clone()), &history, &trace);
        cluster
            .on_start
            .get_or_init(|| start_runner(&model, &trace));
        let model = Arc::clone(&model);
        cluster.run(&mut random, async move |client| {
            client::schedules::run(client, model, restores).await;
        })
    };
    let mut runs = vec![run(Side::Source, &plan)];
    if restores && runs[0].violation.is_none() && history.borrow().violations.is_empty() {
        plan.target.later_ms = model.lock().begin_restore(runs[0].simulated_ms);
        runs.push(run(Side::Target, &plan));
    }

    let mut violations = Vec::from_iter(runs.iter().filter_map(|run| run.violation.clone()));
    violations.append(&mut history.borrow_mut().violations);
    let mut stats = Vec::from_iter(model.lock().stats.clone());
    add_stats(&mut stats, &runs);
    let simulated_ms = runs.iter().map(|run| run.simulated_ms).sum();
    Report::new(seed, &trace, simulated_ms, violations, stats)
}

fn start_runner(model: &SharedModel, trace: &Trace) -> StartHook {
    let (model, trace) = (Arc::clone(model), trace.clone());
    Box::new(move |node| {
        let targets = SimTargets {
            gateway: node.gateway().clone(),
            model: Arc::clone(&model),
            trace: trace.clone(),
        };
        runner::start(node, None, Arc::new(targets));
    })
}
