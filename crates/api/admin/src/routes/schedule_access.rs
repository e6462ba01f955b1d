//! Finds the schedules whose runs would be denied while authentication is enabled.

use std::collections::BTreeSet;

use squorum_admin_api::access::DeniedSchedule;
use squorum_aws::schedule_denial;
use squorum_proto::schedule::{Schedule, Target};
use squorum_schedules::listing::{self, Query};
use squorum_schedules::{GroupArn, ScheduleArn, ScheduleError, ScheduleStore, groups, schedules};

use crate::running::Running;

/// Maximum number of schedules that are listed in each group.
const SCHEDULES_MAX: usize = 20_000;
/// Maximum number of schedules that are read and evaluated.
const SAMPLES_MAX: usize = 1_000;

pub(super) async fn examine(running: &Running) -> Result<Vec<DeniedSchedule>, ScheduleError> {
    let (gateway, mut denied) = (running.node.gateway(), Vec::<DeniedSchedule>::new());
    for arn in samples(&**gateway).await? {
        let schedule = match schedules::get(&**gateway, &arn).await {
            Err(ScheduleError::NoSchedule(_) | ScheduleError::NoGroup(_)) => continue,
            found => found?,
        };
        let it = (schedule.definition.and_then(|it| it.target)).unwrap_or_default();
        for (target, input) in [(it.arn, it.input), (it.dead_letter_arn, None)] {
            if !target.is_empty()
                && !(denied.iter()).any(|old| old.role == it.role_arn && old.target == target)
                && let Some(reason) = denial(running, &arn, &it.role_arn, &target, input).await
            {
                denied.push(DeniedSchedule {
                    schedule: arn.to_string(),
                    role: it.role_arn.clone(),
                    target,
                    reason,
                });
            }
        }
    }
    Ok(denied)
}

/// Returns the reason that the schedule `arn`, which need not exist, may not send to `target` as `role`
/// while authentication is enabled. Only a universal target needs its `input`.
pub(super) async fn denial(
    running: &Running,
    arn: &ScheduleArn,
    role: &str,
    target: &str,
    input: Option<String>,
) -> Option<String> {
    let mut probe = Schedule::default();
    probe.next.get_or_insert_default();
    probe.definition.get_or_insert_default().target = Some(Target {
        arn: target.to_owned(),
        role_arn: role.to_owned(),
        input,
        // A FIFO queue would reject a message without a group before it checks its policy.
        message_group_id: arn.name().to_owned(),
        ..Target::default()
    });
    let (gateway, pipeline) = (running.node.gateway().clone(), running.pipeline.clone());
    Box::pin(schedule_denial(gateway, pipeline, arn, &probe)).await
}

/// Returns schedules with a pending run, starting with one for each combination of a group, a role
/// and a target. The others can still differ in their dead-letter queues.
async fn samples(store: &dyn ScheduleStore) -> Result<Vec<ScheduleArn>, ScheduleError> {
    let stored = groups::all(store).collect::<Result<Vec<_>, _>>()?;
    let mut samples = Vec::new();
    for group in stored.iter().filter_map(|it| GroupArn::parse(&it.arn)) {
        let query = Query {
            region: &group.region,
            account: &group.account,
            group: Some(group.name()),
            prefix: "",
            filter: &|_, it| !it.is_disabled,
            after: "",
        };
        let mut seen = BTreeSet::new();
        for (arn, it) in listing::list(store, query, SCHEDULES_MAX).await?.schedules {
            if it.next_run_at_ms.is_some() {
                samples.push((!seen.insert((it.role_arn, it.target_arn)), arn));
            }
        }
        samples.sort_by_key(|(is_repeated, _)| *is_repeated);
        samples.truncate(SAMPLES_MAX);
    }
    Ok(Vec::from_iter(samples.into_iter().map(|(_, arn)| arn)))
}
