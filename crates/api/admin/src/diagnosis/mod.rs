//! Explains problems to operators: what is wrong, since when, and what to do next.
//!
//! The suggested commands contain only names and IDs, which never need quoting in a shell. Other
//! text from clients, such as a message group ID, appears only in the explanations.

mod controls;
mod deliveries;
mod moves;
mod queues;
mod schedules;
mod text;

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};

use squorum_admin_api::problems::{Diagnosis, Problem, ProblemList, ResourceProblem};
use squorum_management::QueuesOverview;
use squorum_types::{QueueId, Timestamp};

pub(crate) use self::deliveries::{of_drops, of_job, of_subscribed_queue};
pub(crate) use self::queues::{explain, kind_of, rank_of, reported};
use crate::subscription_watch::SubscriptionWatch;

fn new(problem: Problem, since: Timestamp, cause: String, next_step: &str) -> Diagnosis {
    Diagnosis {
        problem,
        kind: problem.name(),
        title: problem.text().to_owned(),
        severity: problem.severity(),
        cause,
        since_ms: since.0,
        next_step: next_step.to_owned(),
        command: None,
        message_id: None,
        group_id: None,
        dropped: None,
    }
}

/// Returns the `limit` most serious problems of all queues, subscriptions and schedule groups.
/// Losses come first. Among problems of the same kind, the most recent come first.
pub(crate) fn all(
    overview: &QueuesOverview,
    subscriptions: &SubscriptionWatch,
    visible: Option<&HashSet<QueueId>>,
    limit: usize,
) -> ProblemList {
    let rank = |problem, since_ms| (problem, Reverse(since_ms));
    let of_queues = overview
        .queues
        .iter()
        .filter(|it| visible.is_none_or(|ids| ids.contains(&it.queue.id)))
        .flat_map(|queue| reported(queue).map(move |it| (queue, it)));
    let mut of_queues = Vec::from_iter(of_queues);
    of_queues.sort_by_key(|(_, it)| rank(rank_of(&it.symptom), it.since.0));

    // A mapping whose queue exists has already been reported as a problem of that queue.
    let jobs = overview
        .failing_jobs
        .iter()
        .filter(|job| job.queue_arn.is_empty() || job.queue == 0);
    let jobs = jobs.map(|job| {
        let resource = if job.queue_arn.is_empty() {
            &job.id
        } else {
            &job.queue_arn
        };
        (resource.clone(), of_job(job))
    });
    let broken = subscriptions.all().into_iter().filter_map(|(arn, it)| {
        let diagnosis = of_subscribed_queue(&arn, &it.queue, it.problem, it.since)?;
        Some((arn, diagnosis))
    });
    let mut drops = BTreeMap::from_iter(overview.drops.iter().map(|it| (&it.subscription, it)));
    let mut problems =
        Vec::from_iter(jobs.chain(broken).map(
            |(resource, current)| match drops.remove(&resource) {
                Some(drops) => (resource, of_drops(drops, Some(current))),
                None => (resource, current),
            },
        ));
    problems.extend(
        drops
            .into_iter()
            .map(|(arn, it)| (arn.clone(), of_drops(it, None))),
    );
    let problem_count = problems.len() + of_queues.len();
    let of_jobs = problems.into_iter().map(|(resource, diagnosis)| {
        let target = overview.subscribers.dead_letter_queues.get(&resource);
        ((diagnosis.problem, 0), resource, target, diagnosis)
    });
    let of_queues = of_queues.into_iter().take(limit).map(|(queue, it)| {
        let policy = queue.queue.attributes.redrive_policy.as_ref();
        let (resource, target) = (queue.queue.arn().to_string(), policy.map(|it| &it.target));
        let diagnosis = explain(queue, it, overview.at);
        (rank_of(&it.symptom), resource, target, diagnosis)
    });
    let mut problems = Vec::from_iter(of_jobs.chain(of_queues));
    problems.sort_by_key(|(order, .., it)| (it.dropped.is_none(), rank(*order, it.since_ms)));
    let problems = problems.into_iter().take(limit);
    let problems = problems.map(|(_, resource, target, diagnosis)| ResourceProblem {
        resource,
        dead_letter_queue: target.map(ToString::to_string),
        diagnosis,
    });
    ProblemList {
        problems: problems.collect(),
        problem_count,
        stale: None,
    }
}
