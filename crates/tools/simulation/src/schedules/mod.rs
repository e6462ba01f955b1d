//! Checks that every run of a schedule is enqueued exactly once.
//!
//! Clients create, update and delete schedules while faults are injected and the clocks of the whole
//! cluster are stepped. The layer uses the clusters of the `backups` layer, and every fourth seed
//! continues in a second cluster that is restored from a backup.
//!
//! Nothing consumes the runs until a cluster's work is over. A backup therefore contains every earlier
//! run, and the same checks apply to the queues of both clusters.

mod checker;
mod model;
mod requests;
mod targets;
mod workload;

use std::sync::Arc;

use parking_lot::Mutex;
use squorum_types::Random;

use self::model::{FarStep, MINUTE_MS, Model, QUEUES, SharedModel, WallClock};
use self::targets::SimTargets;
use crate::backups::cluster::{Clusters, StartHook};
use crate::backups::plan::{DAY_MS, Plan};
use crate::backups::queues::queue;
use crate::{Report, Trace, runner};

/// Runs the simulation for one seed.
pub fn run(seed: u64, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let mut plan = Plan::new(&mut random);
    plan.source.nodes = 3;
    plan.source.later_ms = DAY_MS + random.below(MINUTE_MS);
    plan.target.nodes = plan.target.nodes.min(3);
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
    let mut clusters = Clusters::new(QUEUES.map(queue).into(), trace.clone());
    let restores = seed % 4 == 3;
    let mut run = |clusters: &mut Clusters, plan: &Plan| {
        let (on_start, model) = (start_runner(&model, &trace), Arc::clone(&model));
        clusters.run(plan, Some(on_start), &mut random, async move |client| {
            workload::run(client, model, restores).await;
        });
    };
    run(&mut clusters, &plan);
    if restores && clusters.is_clean() {
        plan.target.later_ms = model.lock().begin_restore(clusters.simulated_ms);
        run(&mut clusters, &plan);
    }
    let violations = clusters.recorder.lock().violations.clone();
    clusters.report(seed, violations, Vec::from_iter(model.lock().stats.clone()))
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
