//! Builds the queue summaries that the API returns.

use std::cmp::Reverse;
use std::time::Duration;

use squorum_admin_api::queues::{
    Activity, LastRequest, Order, QueueList, QueueProblem, QueueSummary,
};
use squorum_node::{QueueOverview, QueuesOverview, RecentCalls};

/// A queue is reported as having a problem if a message has been waiting for at least this long.
const WAIT_MAX: Duration = Duration::from_secs(60);

pub(super) fn to_list(
    overview: QueuesOverview,
    is_selected: impl Fn(&QueueOverview) -> bool,
    order: Order,
    limit: usize,
) -> QueueList {
    let selected = overview.queues.iter().filter(|queue| is_selected(queue));
    let mut queues: Vec<QueueSummary> = selected.map(to_summary).collect();
    let queue_count = queues.len();
    let problem_count = queues
        .iter()
        .filter(|queue| queue.problem.is_some())
        .count();
    sort(&mut queues, order);
    queues.truncate(limit);
    QueueList {
        queues,
        queue_count,
        problem_count,
        unreachable_nodes: overview
            .unresponsive
            .iter()
            .map(ToString::to_string)
            .collect(),
    }
}

pub(super) fn to_summary(overview: &QueueOverview) -> QueueSummary {
    let (queue, messages, traffic) = (&overview.queue, &overview.messages, &overview.traffic);
    let policy = queue.attributes.redrive_policy.as_ref();
    QueueSummary {
        name: queue.name.to_string(),
        account: queue.account.to_string(),
        region: queue.region.to_string(),
        problem: diagnose(overview),
        visible: messages.visible,
        in_flight: messages.in_flight,
        delayed: messages.delayed,
        oldest_age_seconds: messages.oldest_age.map(|age| age.as_secs()),
        sent: to_activity(&traffic.sent),
        received: to_activity(&traffic.received),
        deleted: to_activity(&traffic.deleted),
        dead_letters_last_hour: traffic.dead_letters_last_hour,
        dead_letter_queue: policy.map(|policy| policy.target.name.to_string()),
        is_dead_letter_queue: overview.is_dead_letter_queue,
    }
}

fn to_activity(calls: &RecentCalls) -> Activity {
    Activity {
        messages_last_minute: calls.messages_last_minute,
        last: calls.last.as_ref().map(|last| LastRequest {
            seconds_ago: last.ago.as_secs(),
            address: last.address.to_string(),
            principal: last.principal.clone(),
        }),
    }
}

fn diagnose(overview: &QueueOverview) -> Option<QueueProblem> {
    let (messages, traffic) = (&overview.messages, &overview.traffic);
    let has_messages = messages.visible > 0;
    if overview.is_dead_letter_queue {
        return has_messages.then_some(QueueProblem::HoldsDeadLetters);
    }
    let is_overdue = messages.oldest_age.is_some_and(|age| age >= WAIT_MAX);
    let received = traffic.received.last.as_ref();
    let is_polled = received.is_some_and(|last| last.ago < WAIT_MAX);
    // A consumer may stop polling for a long time while it processes a message. So if any message
    // is in flight, assume that the queue has a consumer.
    let has_consumer = is_polled || messages.in_flight > 0;
    match (has_messages && is_overdue, has_consumer) {
        (true, false) => Some(QueueProblem::NoConsumer),
        (true, true) => Some(QueueProblem::Backlog),
        _ if traffic.dead_letters_last_hour > 0 => Some(QueueProblem::DeadLetters),
        _ => None,
    }
}

/// Sorts queues in the given order, breaking ties by name.
fn sort(queues: &mut [QueueSummary], order: Order) {
    queues.sort_by(|a, b| (&a.name, &a.account, &a.region).cmp(&(&b.name, &b.account, &b.region)));
    let size = |queue: &QueueSummary| queue.visible + queue.in_flight + queue.delayed;
    let traffic = |queue: &QueueSummary| {
        let calls = [&queue.sent, &queue.received, &queue.deleted];
        calls.iter().map(|it| it.messages_last_minute).sum::<u64>()
    };
    match order {
        Order::Problem => queues.sort_by_key(|queue| {
            let is_healthy = queue.problem.is_none();
            (is_healthy, queue.problem, Reverse(queue.oldest_age_seconds))
        }),
        Order::Age => queues.sort_by_key(|queue| Reverse(queue.oldest_age_seconds)),
        Order::Size => queues.sort_by_key(|queue| Reverse(size(queue))),
        Order::Traffic => queues.sort_by_key(|queue| Reverse(traffic(queue))),
        Order::Name => {}
    }
}
