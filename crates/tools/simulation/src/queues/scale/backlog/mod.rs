//! Checks that no partition starves while consumers on one node keep a backlog of newer messages.
//!
//! A run spreads some old messages over the partitions of a queue, and then adds a backlog. The
//! consumers replace every message that they receive, so the backlog never shrinks. No faults are
//! injected, because a partition without a leader loses its turn.

mod plan;
mod workload;

use std::cell::Cell;
use std::rc::Rc;

use squorum_meta::ReplicationFactor;

use self::plan::BacklogPlan;
use self::workload::Workload;
use super::fault_free;
use super::operator::{Operator, Step};
use crate::Trace;
use crate::oracle::overtaking;
use crate::queues::layout::Layout;
use crate::report::Report;

/// With five nodes and five shards, every node has to use mirrors for two of the shards.
const LAYOUT: Layout = Layout {
    machines: 5,
    bootstrap_nodes: 5,
    replication_factor: ReplicationFactor::Three,
    zones: 0,
    replicas_per_node: Some(3),
    scales_session_limit: false,
};

/// Runs the simulation for one seed.
pub fn run(seed: u64, trace: Trace) -> Report {
    let measured = Rc::new(Cell::new((0, 0)));
    let result = Rc::clone(&measured);
    let run = fault_free::run(seed, LAYOUT, &trace, async move |mut operator| {
        let plan = BacklogPlan::new(seed, &mut operator.random);
        operator.record(format_args!("{plan:?}"));
        wait_for_preferred_leaders(&operator).await?;
        let workload = Workload::prepare(operator, plan).await?;
        let furthest = workload.consume().await?;
        result.set((furthest.receives as u64, workload.bound as u64));
        overtaking::check(furthest, workload.bound)
    });
    let (receives, bound) = measured.get();
    let stats = vec![("overtaking receives", receives), ("bound", bound)];
    Report::new(seed, &trace, run.simulated_ms, run.violations, stats)
}

/// Waits until the leaders have stopped moving, so that the consumers' node keeps its role.
async fn wait_for_preferred_leaders(operator: &Operator) -> Step {
    let are_leading = || {
        let membership = operator.control.membership();
        let mut groups = membership.placement.iter();
        let is_settled = groups
            .all(|(group, it)| it.leader.is_none() || it.leader == operator.control.leader(group));
        is_settled.then_some(())
    };
    let what = "every group is led by its preferred node";
    operator.wait(what, are_leading).await
}
