//! Explains the problems of schedule groups.

use squorum_admin_api::problems::{Diagnosis, Problem};
use squorum_proto::push::{DropReport, JobReport};
use squorum_schedules::GroupArn;
use squorum_types::Timestamp;

use super::text::count;

/// Explains why the runs of a group are failing, or why its runner is waiting.
pub(super) fn of_job(group: &GroupArn, job: &JobReport) -> Diagnosis {
    let (name, since_ms) = (group.name(), job.failing_since_ms);
    if job.idle_reason.is_empty() {
        let cause = format!(
            "The last {} attempts to run a schedule in the group {name} have failed. The most \
             recent error was: {}",
            job.consecutive_failures, job.last_error
        );
        let next_step = "Find the schedules with failed attempts, and repair their targets. Each \
            run is retried until its retry policy is exhausted.";
        return new(group, Problem::FailingSchedules, since_ms, cause, next_step);
    }
    let reason = job.idle_reason.trim_end_matches('.');
    let cause = format!("No schedule in the group {name} is running: {reason}.");
    let next_step = "Check the clocks of the nodes, and correct them if they are wrong. The runs \
        that are due start when the wait ends.";
    new(group, Problem::WaitingSchedules, since_ms, cause, next_step)
}

/// Explains that a group has dropped or skipped runs.
pub(super) fn of_drops(group: &GroupArn, drops: &DropReport) -> Diagnosis {
    let cause = format!(
        "The schedule group {} has dropped or skipped {}, most recently at {} because {}.",
        group.name(),
        count(drops.count, "run"),
        Timestamp(drops.last_at_ms).iso_8601(),
        drops.reason.trim_end_matches('.')
    );
    let next_step = "If runs failed, repair the schedule's target or role, and give it a dead-letter \
        queue. If they were too old, raise its maximum event age. \
        These runs are not repeated, so send their messages yourself if they are needed.";
    Diagnosis {
        dropped: Some(drops.count),
        ..new(
            group,
            Problem::LostRuns,
            drops.first_at_ms,
            cause,
            next_step,
        )
    }
}

fn new(
    group: &GroupArn,
    problem: Problem,
    since_ms: u64,
    cause: String,
    next_step: &str,
) -> Diagnosis {
    let (account, region, name) = (&group.account, &group.region, group.name());
    let filter = match problem {
        Problem::WaitingSchedules => "",
        _ => " --outcome failing",
    };
    Diagnosis {
        command: Some(format!(
            "squorum schedule list --group={name} --account {account} --region {region}{filter}"
        )),
        ..super::new(problem, Timestamp(since_ms), cause, next_step)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnosis::{of_drops, of_job};

    #[test]
    fn a_group_is_never_described_as_a_subscription() {
        let group = "arn:aws:scheduler:us-east-1:000000000000:schedule-group/nightly";
        let job = |idle_reason: &str| JobReport {
            id: group.to_owned(),
            idle_reason: idle_reason.to_owned(),
            ..JobReport::default()
        };
        let drops = DropReport {
            subscription: group.to_owned(),
            ..DropReport::default()
        };
        for (diagnosis, kind) in [
            (of_job(&job("")), "failing-schedules"),
            (of_job(&job("the clock jumped")), "waiting-schedules"),
            (of_drops(&drops, Some(of_job(&job("")))), "lost-runs"),
        ] {
            assert_eq!(serde_json::json!(diagnosis.problem), kind);
            assert_eq!(diagnosis.kind, kind);
            let text = diagnosis.cause + &diagnosis.next_step;
            assert!(text.contains("group nightly"), "{text}");
            assert!(!text.contains("subscri"), "{text}");
        }
    }
}
