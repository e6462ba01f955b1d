//! Finds the schedules whose runs would be denied while authentication is enabled.

use std::collections::BTreeSet;

use squorum_admin_api::access::DeniedSchedule;
use squorum_aws::schedule_denial;
use squorum_schedules::schedules::{self, Query};
use squorum_schedules::{GroupArn, ScheduleArn, ScheduleError, ScheduleStore, groups};

use crate::running::Running;

/// Maximum number of schedules that are examined in each group.
const SCHEDULES_MAX: usize = 20_000;
/// Maximum number of combinations of a group, a role and a target that are evaluated.
const SAMPLES_MAX: usize = 1_000;

pub(super) async fn examine(running: &Running) -> Result<Vec<DeniedSchedule>, ScheduleError> {
    let (gateway, mut denied) = (running.node.gateway(), Vec::new());
    for arn in samples(&**gateway).await? {
        let schedule = match schedules::get(&**gateway, &arn).await {
            Err(ScheduleError::NoSchedule(_) | ScheduleError::NoGroup(_)) => continue,
            found => found?,
        };
        let denial = schedule_denial(gateway.clone(), running.pipeline.clone(), &arn, &schedule);
        denied.extend(Box::pin(denial).await.map(|reason| DeniedSchedule {
            schedule: arn.to_string(),
            reason,
        }));
    }
    Ok(denied)
}

/// Returns one schedule with a pending run for each combination of a group, a role and a target.
async fn samples(store: &dyn ScheduleStore) -> Result<Vec<ScheduleArn>, ScheduleError> {
    let (stored, mut samples) = (
        groups::all(store).collect::<Result<Vec<_>, _>>()?,
        Vec::new(),
    );
    for group in stored.iter().filter_map(|it| GroupArn::parse(&it.arn)) {
        let query = Query {
            region: &group.region,
            account: &group.account,
            group: Some(group.name()),
            prefix: "",
            is_disabled: Some(false),
            after: "",
            count_max: SCHEDULES_MAX,
        };
        let mut seen = BTreeSet::new();
        for (arn, it) in schedules::list(store, query).await?.schedules {
            if it.next_run_at_ms.is_some() && seen.insert((it.role_arn, it.target_arn)) {
                samples.push(arn);
            }
            if samples.len() == SAMPLES_MAX {
                return Ok(samples);
            }
        }
    }
    Ok(samples)
}
