//! Measures the traffic between the nodes of a balanced cluster that has no clients.

use squorum_meta::ReplicationFactor;
use squorum_types::Random;

use super::new_world;
use super::operator::{Operator, sleep_ms};
use super::plan::ScalePlan;
use crate::Trace;
use crate::queues::Shared;
use crate::queues::layout::Layout;
use crate::report::Report;
use crate::world::traffic;

/// The time in which each of 50 nodes polls every other member at least once.
const POLL_CYCLE_SECONDS: u64 = 10;

/// Bootstraps a cluster of `nodes` nodes in three zones, and reports its idle traffic.
pub fn run(seed: u64, nodes: usize, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let (plan, mut workload) = ScalePlan::new(seed, Some(nodes), &mut random);
    (workload.starts_with_old_version, workload.push) = (false, None);
    workload.layout = Layout {
        machines: nodes,
        bootstrap_nodes: nodes,
        replication_factor: Some(ReplicationFactor::Three),
        zones: 3,
        replicas_per_node: None,
        scales_session_limit: false,
    };
    let shared = Shared::new(workload, random.next_u64(), trace.clone());
    let operator = Operator::new(shared.clone(), plan, random.next_u64());
    let control = operator.control.clone();
    let measure = async move {
        operator.wait_until_balanced().await?;
        // The first cycle still distributes the changes that the bootstrap has made.
        sleep_ms(POLL_CYCLE_SECONDS * 1_000).await;
        traffic::reset();
        sleep_ms(POLL_CYCLE_SECONDS * 1_000).await;
        Ok(())
    };
    let mut world = new_world(&shared, &control, &mut random, measure);
    let mut step = || -> Result<bool, _> {
        let is_done = world.step()?;
        control.execute_orders(&mut world).map(|()| is_done)
    };
    let ended = std::iter::repeat_with(&mut step).find(|result| *result != Ok(false));
    let violations = Vec::from_iter(ended.and_then(Result::err));
    let (messages, bytes) = traffic::totals();
    let shards = control
        .membership()
        .placement
        .as_ref()
        .map(|it| it.shard_count());
    let stats = vec![
        ("shards", shards.unwrap_or(0).into()),
        ("messages per second", messages / POLL_CYCLE_SECONDS),
        ("bytes per second", bytes / POLL_CYCLE_SECONDS),
    ];
    Report::new(seed, &trace, world.now_ms(), violations, stats)
}
