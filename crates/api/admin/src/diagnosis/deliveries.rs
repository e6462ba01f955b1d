//! Explains the problems of mappings and subscriptions.

use squorum_admin_api::problems::{Diagnosis, Problem};
use squorum_admin_api::topics::SubscriptionProblem;
use squorum_proto::push::{DropReport, JobReport};
use squorum_schedules::GroupArn;
use squorum_topics::SubscriptionArn;
use squorum_types::{QueueArn, Timestamp};

use super::text::{argument, count};
use super::{new, schedules};

/// Explains why the job of a mapping, a subscription or a schedule group is idle or failing.
pub(crate) fn of_job(job: &JobReport) -> Diagnosis {
    if let Some(group) = GroupArn::parse(&job.id) {
        return schedules::of_job(&group, job);
    }
    let endpoint = match job.function.as_str() {
        "" => "the subscribed URL".to_owned(),
        name => format!("the function {name}"),
    };
    let (cause, next_step) = match job.idle_reason.as_str() {
        "" => (
            format!(
                "The last {} calls to {endpoint} have failed. The most recent error was: {}",
                job.consecutive_failures, job.last_error
            ),
            "Check that the endpoint is running, and read its log. Messages that are still waiting \
             are retried, but dead letters must be redriven.",
        ),
        reason => (
            format!("No calls are made to {endpoint}: {reason}"),
            "Restore what is missing, or delete the mapping or subscription if it is no longer needed.",
        ),
    };
    let (problem, command) = match show_topic(&job.id) {
        Some(command) => (Problem::FailingSubscription, command),
        None => (Problem::FailingFunction, "squorum function list".to_owned()),
    };
    Diagnosis {
        command: Some(command),
        ..new(problem, Timestamp(job.failing_since_ms), cause, next_step)
    }
}

/// Explains the losses of a subscription or a schedule group. `current` is its other problem, if it
/// still has one.
pub(crate) fn of_drops(drops: &DropReport, current: Option<Diagnosis>) -> Diagnosis {
    let mut diagnosis = match GroupArn::parse(&drops.subscription) {
        Some(group) => schedules::of_drops(&group, drops),
        None => of_dropped_notifications(drops),
    };
    if let Some(current) = current {
        diagnosis.cause += &format!(" {}", current.cause);
        diagnosis.since_ms = diagnosis.since_ms.min(current.since_ms);
        diagnosis.command = current.command;
    }
    diagnosis
}

fn of_dropped_notifications(drops: &DropReport) -> Diagnosis {
    let verb = if drops.count == 1 { "was" } else { "were" };
    let cause = format!(
        "{} {verb} dropped, most recently at {} because {}.",
        count(drops.count, "notification"),
        Timestamp(drops.last_at_ms).iso_8601(),
        drops.reason
    );
    let next_step = "Repair the subscriber, and give the subscription a working dead-letter queue. \
        Dropped notifications cannot be recovered, so publish them again if they are needed.";
    let since = Timestamp(drops.first_at_ms);
    Diagnosis {
        title: "dropped notifications".to_owned(),
        command: show_topic(&drops.subscription),
        dropped: Some(drops.count),
        ..new(Problem::FailingSubscription, since, cause, next_step)
    }
}

/// Explains why a subscription cannot deliver to its queue. Returns `None` for other problems.
pub(crate) fn of_subscribed_queue(
    subscription: &str,
    queue: &str,
    problem: SubscriptionProblem,
    since: Timestamp,
) -> Option<Diagnosis> {
    let (reason, next_step) = match problem {
        SubscriptionProblem::NoQueue => (
            "the queue does not exist",
            "Create the queue again, or delete the subscription.",
        ),
        SubscriptionProblem::Forbidden => (
            "the queue's policy does not allow the topic to send messages",
            "Allow sqs:SendMessage for this topic in the queue's policy.",
        ),
        SubscriptionProblem::NoKey => (
            "the queue's KMS key is unavailable",
            "Read the node's log to see the KMS error, and restore access to the key.",
        ),
        SubscriptionProblem::Unconfirmed
        | SubscriptionProblem::Failing
        | SubscriptionProblem::Idle => return None,
    };
    let cause = format!("Messages cannot be delivered to {queue}, because {reason}.");
    Some(Diagnosis {
        command: repair(subscription, queue, problem).or_else(|| show_topic(subscription)),
        ..new(Problem::FailingSubscription, since, cause, next_step)
    })
}

/// Returns the command that repairs a subscription to a queue, if there is one.
fn repair(subscription: &str, queue: &str, problem: SubscriptionProblem) -> Option<String> {
    let topic = SubscriptionArn::parse(subscription)?.topic;
    let queue = argument(&QueueArn::parse(queue)?);
    match problem {
        SubscriptionProblem::NoQueue => Some(format!("squorum queue create {queue}")),
        SubscriptionProblem::Forbidden => {
            Some(format!("squorum topic subscribe {topic} {queue} --grant"))
        }
        _ => None,
    }
}

fn show_topic(subscription: &str) -> Option<String> {
    SubscriptionArn::parse(subscription).map(|arn| format!("squorum topic show {}", arn.topic))
}
