//! Builds the queue summaries that the API returns.

use std::cmp::Reverse;
use std::time::Duration;

use squorum_admin_api::queues::{Order, ShownCall, ShownCalls, ShownQueue, ShownQueues, Trouble};
use squorum_node::{QueueOverview, QueuesOverview, RecentCalls};

/// Consumers that keep up have received a message by then.
const WAIT_MAX: Duration = Duration::from_secs(60);

pub(super) fn to_list(
    overview: QueuesOverview,
    is_wanted: impl Fn(&QueueOverview) -> bool,
    order: Order,
    limit: usize,
) -> ShownQueues {
    let wanted = overview.queues.iter().filter(|queue| is_wanted(queue));
    let mut queues: Vec<ShownQueue> = wanted.map(to_summary).collect();
    let (queue_count, troubled) = (queues.len(), queues.iter());
    let troubled_count = troubled.filter(|queue| queue.trouble.is_some()).count();
    sort(&mut queues, order);
    queues.truncate(limit);
    ShownQueues {
        queues,
        queue_count,
        troubled_count,
        silent_nodes: overview.silent.iter().map(ToString::to_string).collect(),
    }
}

pub(super) fn to_summary(overview: &QueueOverview) -> ShownQueue {
    let (queue, messages, traffic) = (&overview.queue, &overview.messages, &overview.traffic);
    let policy = queue.attributes.redrive_policy.as_ref();
    ShownQueue {
        name: queue.name.to_string(),
        account: queue.account.to_string(),
        region: queue.region.to_string(),
        trouble: diagnose(overview),
        visible: messages.visible,
        in_flight: messages.in_flight,
        delayed: messages.delayed,
        oldest_age_seconds: messages.oldest_age.map(|age| age.as_secs()),
        sent: to_activity(&traffic.sent),
        received: to_activity(&traffic.received),
        deleted: to_activity(&traffic.deleted),
        dead_letters_last_hour: traffic.dead_letters_last_hour,
        dead_letter_queue: policy.map(|policy| policy.target.name.to_string()),
        takes_dead_letters: overview.takes_dead_letters,
    }
}

fn to_activity(calls: &RecentCalls) -> ShownCalls {
    ShownCalls {
        messages_last_minute: calls.messages_last_minute,
        last: calls.last.as_ref().map(|last| ShownCall {
            seconds_ago: last.ago.as_secs(),
            address: last.address.to_string(),
            principal: last.principal.clone(),
        }),
    }
}

fn diagnose(overview: &QueueOverview) -> Option<Trouble> {
    let (messages, traffic) = (&overview.messages, &overview.traffic);
    let has_messages = messages.visible > 0;
    if overview.takes_dead_letters {
        return has_messages.then_some(Trouble::HoldsDeadLetters);
    }
    let is_late = messages.oldest_age.is_some_and(|age| age >= WAIT_MAX);
    let received = traffic.received.last.as_ref();
    let is_asked = received.is_some_and(|last| last.ago < WAIT_MAX);
    // A consumer may work on a message for long before it asks again.
    let has_consumer = is_asked || messages.in_flight > 0;
    match (has_messages && is_late, has_consumer) {
        (true, false) => Some(Trouble::NoConsumer),
        (true, true) => Some(Trouble::Backlog),
        _ if traffic.dead_letters_last_hour > 0 => Some(Trouble::DeadLetters),
        _ => None,
    }
}

/// Queues that are equal come in the order of their names.
fn sort(queues: &mut [ShownQueue], order: Order) {
    queues.sort_by(|a, b| (&a.name, &a.account, &a.region).cmp(&(&b.name, &b.account, &b.region)));
    let size = |queue: &ShownQueue| queue.visible + queue.in_flight + queue.delayed;
    let traffic = |queue: &ShownQueue| {
        let calls = [&queue.sent, &queue.received, &queue.deleted];
        calls.iter().map(|it| it.messages_last_minute).sum::<u64>()
    };
    match order {
        Order::Trouble => queues.sort_by_key(|queue| {
            let is_well = queue.trouble.is_none();
            (is_well, queue.trouble, Reverse(queue.oldest_age_seconds))
        }),
        Order::Age => queues.sort_by_key(|queue| Reverse(queue.oldest_age_seconds)),
        Order::Size => queues.sort_by_key(|queue| Reverse(size(queue))),
        Order::Traffic => queues.sort_by_key(|queue| Reverse(traffic(queue))),
        Order::Name => {}
    }
}
