//! Runs an activity of the operator on a balanced cluster, without faults or the regular clients.

use squorum_types::Random;

use super::control::Control;
use super::new_world;
use super::operator::{Operator, Step};
use super::plan::ScalePlan;
use crate::Trace;
use crate::oracle::Violation;
use crate::queues::Shared;
use crate::queues::layout::Layout;

pub(super) struct FinishedRun {
    pub(super) control: Control,
    pub(super) simulated_ms: u64,
    pub(super) violations: Vec<Violation>,
}

pub(super) fn run(
    seed: u64,
    layout: Layout,
    trace: &Trace,
    activity: impl AsyncFnOnce(Operator) -> Step + 'static,
) -> FinishedRun {
    let mut random = Random::new(seed);
    let (plan, mut workload) = ScalePlan::new(seed, Some(layout.machines), &mut random);
    (workload.starts_with_old_version, workload.push) = (false, None);
    (workload.layout, workload.has_computed_shards) = (layout, false);
    let shared = Shared::new(workload, random.next_u64(), trace.clone());
    let operator = Operator::new(shared.clone(), plan, random.next_u64());
    let control = operator.control.clone();
    let activity = async move {
        operator.wait_until_balanced().await?;
        activity(operator).await
    };
    let mut world = new_world(&shared, &control, &mut random, activity);
    let mut step = || -> Result<bool, _> {
        let is_done = world.step()?;
        control.execute_orders(&mut world).map(|()| is_done)
    };
    let ended = std::iter::repeat_with(&mut step).find(|result| *result != Ok(false));
    FinishedRun {
        simulated_ms: world.now_ms(),
        violations: Vec::from_iter(ended.and_then(Result::err)),
        control,
    }
}
